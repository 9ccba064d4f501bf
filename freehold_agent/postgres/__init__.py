"""Programs of the database hosts."""
