"""What a deploy key can do on a host."""
