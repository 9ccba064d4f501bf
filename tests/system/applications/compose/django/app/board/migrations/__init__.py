"""The migrations of the board."""
