#!/bin/sh
# Ends the HAProxy service of a host that is no edge host. Debian's package starts it. In Freehold's first release, it
# was the host proxy: then the new service takes over its ports and what it knows about the servers, while the old
# processes finish their connections.
set -eu
drop_in=/etc/systemd/system/haproxy.service.d
run=/run/host-proxy

if [ -e "$drop_in/10-freehold.conf" ] && systemctl --quiet is-active haproxy; then
    install -d "$run"
    echo show servers state | socat -t 5 - UNIX-CONNECT:/run/haproxy/admin.sock > "$run/server-state"
    touch "$run/taken-over"
    systemctl start host-proxy
    rm "$run/taken-over"
    # The package's unit would cut the connections to PostgreSQL after 90 s, and start the service again.
    install -d /run/systemd/system/haproxy.service.d
    printf '[Service]\nRestart=no\nTimeoutStopSec=1d\n' > /run/systemd/system/haproxy.service.d/ended.conf
    rm -r "$drop_in"
    systemctl daemon-reload
    systemctl kill --kill-whom=main --signal=USR1 haproxy
else
    systemctl stop haproxy
    rm -rf "$drop_in"
fi
systemctl disable haproxy
