"""Facts about services that plugins and commands share: numbers, images, secrets and the forms of values."""
