"""The certificate of a public authority, which one edge host orders and all of them share (decision 56)."""
