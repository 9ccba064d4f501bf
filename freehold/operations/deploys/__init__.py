"""The images of services: their releases and history, changes in the inventory, and deploys from CI."""
