"""What an inventory says about services, as frozen typed objects. Nothing here imports Ansible or does I/O."""
