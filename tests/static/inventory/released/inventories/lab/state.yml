---
# Addresses' prefix, SSH key, host keys and secrets of this checkout's lab come from its state folder.
plugin: lab_state
