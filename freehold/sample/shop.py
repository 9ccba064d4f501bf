"""The names of the sample shop's services, image and secrets. Other modules of freehold take them from here."""

ORDER_SERVICES = ("orders-api", "orders-worker")
SERVICES = (*ORDER_SERVICES, "orders-receipts")
# The container and the program that `freehold orders` runs.
WORKER, PROGRAM = "orders-worker-1", "orders"
IMAGE = "orders"
# Where a test order goes, and its content.
ORDER_PATH, ORDER = "/v1/orders", '{"lines": [{"sku": "SMOKE-1", "quantity": 1}]}'

# Its secrets, by the way in which `freehold secrets rotate` replaces them.
SPARE = ("orders_database_password", "orders_rabbitmq_password")
BOTH = ("orders_valkey_password",)
AT_ONCE = ("orders_owner_database_password",)
# It accepts further keys, one per line.
OTHERS = {
    "orders_field_key": "orders_field_keys_other",
    "orders_hmac_key": "orders_hmac_key_previous",
    "orders_oidc_client_secret": "orders_oidc_client_secret_other",
}
# Stored data and order IDs need the old keys for good. This one is only a login.
TEMPORARY = "orders_oidc_client_secret_other"
