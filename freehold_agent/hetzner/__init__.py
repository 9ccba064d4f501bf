"""Programs that use the API of Hetzner Cloud."""
