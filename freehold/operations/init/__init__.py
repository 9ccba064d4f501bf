"""Create a project, and an inventory for existing servers."""
