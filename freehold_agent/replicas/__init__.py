"""The unit freehold-replicas."""
