"""Services that run once in the whole cluster."""
