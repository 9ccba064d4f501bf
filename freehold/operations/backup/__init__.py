"""Back up, restore, and recover from off-site storage."""
