---
# Secrets and the order service's first image come from the folder .state/vagrant, where `make prepare INVENTORY=vagrant` puts them.
plugin: lab_state
lab: vagrant
