"""Turn each key of a Compose service into keys of its entry."""
