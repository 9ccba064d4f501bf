---
# Reads the secrets and the first image of the order service from .state/vagrant, where `freehold prepare` puts them.
plugin: freehold.platform.lab_state
lab: vagrant
inventory: vagrant
