#!/bin/sh
# Copies WordPress into an empty volume. Apache starts as root for port 80, and its workers drop root.
set -e
if [ ! -e index.php ]; then
    chown www-data: .
    tar --create --directory /usr/src/wordpress --owner www-data --group www-data . | tar --extract
fi
# shellcheck source=/dev/null
. /etc/apache2/envvars
mkdir -p "$APACHE_RUN_DIR" "$APACHE_LOCK_DIR"
rm -f "$APACHE_PID_FILE"
exec "$@"
