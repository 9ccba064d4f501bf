"""Services with every kind of need and of entry, on one platform. Each event happens once, in the last file."""
