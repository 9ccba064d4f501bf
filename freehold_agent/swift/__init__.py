"""Swift's servers. The role installs both files as they are, because Swift loads code from them by name."""
