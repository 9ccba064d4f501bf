"""Let Docker Compose read the files of a project, and give their services a typed form."""
