"""Release new images on all hosts, and take them back (docs/decisions/0070-releases.md)."""
