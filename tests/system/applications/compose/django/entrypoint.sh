#!/bin/sh
# Waits for the port of the database, as `wait-for-it` does.
until bash -c ": >/dev/tcp/$POSTGRES_HOST/$POSTGRES_PORT"; do
    sleep 1
done
exec "$@"
