"""Build, converge, update, scale and remove the platform as a whole."""
