---
plugin: freehold.platform.lab_state
lab: everything
