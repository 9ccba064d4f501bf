"""Programs of the edge hosts."""
