"""Access of operators, and rotation of secrets and of the certificate authority."""
