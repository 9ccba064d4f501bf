"""Compare the monthly cost of an inventory with that of managed services on AWS."""
