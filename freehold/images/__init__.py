"""Container images on this machine: in an engine, in files and in other registries."""
