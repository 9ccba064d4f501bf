"""The images in the registry of a host."""
