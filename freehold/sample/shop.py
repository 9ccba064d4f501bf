"""The names of the sample shop's services."""

ORDER_SERVICES = ("orders-api", "orders-worker")
RECEIPTS = "orders-receipts"
# The container that runs the command `orders`.
WORKER = "orders-worker-1"
