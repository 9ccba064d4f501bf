"""The images of services: their history, changes in the inventory, and deploys from CI."""
