"""The commands of `freehold`, one file for each noun. They parse options and call an operation."""
