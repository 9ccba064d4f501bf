"""What commands print, and the progress of their phases."""
