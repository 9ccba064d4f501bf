#!/bin/bash
# Makes this container the hosts app1, data1 and data2, from the files in /given. Each service gets a bridge, and a
# network namespace as its container. Argument: the number of services.
set -eu
pki=/etc/freehold/pki

until [ -S /run/systemd/private ]; do sleep 0.1; done
systemctl start multi-user.target
systemctl stop haproxy pgbouncer valkey-server
ip address add 192.0.2.65 dev lo
for address in 192.0.2.49 192.0.2.50; do
    ip address add "$address" dev lo
    # PostgreSQL must see the host proxy's connections come from an app host.
    ip route replace local "$address" dev lo src 192.0.2.65 table local
done
for number in $(seq "$1"); do
    ip netns add "service$number"
    ip link add "svc-$number" type veth peer eth0 netns "service$number"
    ip address add "10.89.$number.1/24" dev "svc-$number"
    ip link set "svc-$number" up
    ip -n "service$number" address add "10.89.$number.11/24" dev eth0
    ip -n "service$number" link set eth0 up
    ip -n "service$number" route add default via "10.89.$number.1"
done
nft --file /given/firewall.nft

useradd --system pgbouncer
mkdir -p $pki /etc/freehold/{patroni,pgbouncer} /etc/host-proxy /run/host-proxy /usr/local/lib/freehold /etc/valkey/own
cd $pki
new=(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -quiet)
"${new[@]}" -subj /CN=ca -addext keyUsage=keyCertSign -keyout ca.key -out ca.crt
names=IP:192.0.2.49,IP:192.0.2.50,DNS:data1.freehold.internal,DNS:data2.freehold.internal
for unit in host_proxy:haproxy patroni:postgres pgbouncer:pgbouncer valkey:valkey; do
    name=${unit%:*}
    "${new[@]}" -CA ca.crt -CAkey ca.key -addext "subjectAltName=$names" -addext basicConstraints=CA:false \
        -subj "/O=Freehold/OU=$name/CN=app1.freehold.internal" -keyout "$name.key" -out "$name.crt"
    cat "$name.crt" "$name.key" > "$name.pem"
    chown "root:${unit#*:}" "$name".*
    chmod 0640 "$name".*
done

cp /given/data1.yml /etc/freehold/patroni/patroni.yml
install -D /given/data2.yml /etc/data2.yml
mkdir /etc/systemd/system/patroni.service.d
printf '[Unit]\nConditionPathExists=\n[Service]\nExecStart=\nExecStart=/usr/bin/patroni /etc/freehold/patroni\n' \
    > /etc/systemd/system/patroni.service.d/test.conf
systemctl daemon-reload

install -m 0644 /given/{pgbouncer.ini,hba.conf,ident.conf} /etc/freehold/pgbouncer/
# For data2, the host proxy only checks that the port is open.
sed -i 's/^listen_addr.*/&,192.0.2.50/' /etc/freehold/pgbouncer/pgbouncer.ini
systemd-run --quiet --uid=pgbouncer --property=RuntimeDirectory=pgbouncer pgbouncer /etc/freehold/pgbouncer/pgbouncer.ini

install -d -o valkey /var/lib/valkey/own/shop
install -m 0644 /given/valkey.acl /etc/valkey/own/shop.server.acl
install -m 0644 /given/valkey.conf /etc/valkey/own/
systemd-run --quiet --uid=valkey valkey-server /etc/valkey/own/valkey.conf

cp /repository/roles/host_proxy/files/trusted.lua /usr/local/lib/freehold/
install -m 0600 /given/passwords.map /etc/host-proxy/
systemd-run --quiet --unit=host-proxy --service-type=notify /usr/sbin/haproxy -Ws -f /given/haproxy.cfg
