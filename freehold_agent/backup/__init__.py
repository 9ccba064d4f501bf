"""The program `freehold-backup` on the hosts. It decides what is due; pgBackRest and rclone move the data."""
