"""What a controller stores for an inventory, and in which form: the state folder, secrets and numbers."""
