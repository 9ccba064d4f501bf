"""Programs of the Valkey hosts."""
