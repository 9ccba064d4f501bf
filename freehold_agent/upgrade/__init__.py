"""What earlier versions have stored on hosts: one file for each migration."""
