"""Small programs for a host's packages, operators and containers."""
