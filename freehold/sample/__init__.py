"""What the controller knows about the sample shop."""
