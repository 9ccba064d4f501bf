"""Tools for developing Freehold: the test runner and the generators of the reference. Not in the wheel."""
