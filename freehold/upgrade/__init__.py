"""What earlier versions have stored on the controller: one file for each migration. Hosts have their own package."""
