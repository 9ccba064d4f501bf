#!/bin/sh
# Starts the references in their container (references.py), each part as a user of its own.
set -eu
exec 2>&1
install -d /peer && install -m 0644 /source/*.py /peer && cd /peer

pg_createcluster --start --locale C.UTF-8 17 main --pgoption listen_addresses= >/dev/null
runuser -u postgres -- psql -q -c 'CREATE USER root' -c 'CREATE DATABASE pgbench OWNER root' \
  -c 'CREATE USER nobody' -c 'CREATE DATABASE shop OWNER nobody'
pgbench --initialize --quiet --scale=5 pgbench
runuser -u postgres -- psql -q -c CHECKPOINT

install -d -o nobody /run/api
PYTHONPATH=/wheels/peer runuser -u nobody -- python3 api.py </shared/skus
PYTHONPATH=/wheels/peer runuser -u nobody -- python3 -m uvicorn api:app --uds /run/api/socket --workers 2 \
  --timeout-keep-alive 75 --no-access-log &
PYTHONPATH=/wheels/orders runuser -u daemon -- python3 -m granian empty:app --interface asginl --http 1 --no-ws \
  --port "$EMPTY_PORT" &

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=peer \
  -addext subjectAltName=IP:127.0.0.1 -keyout /etc/nginx/peer.key -out /shared/peer.crt
cat >/etc/nginx/sites-enabled/default <<EOF
upstream api { server unix:/run/api/socket; keepalive 64; }
server {
  listen 127.0.0.1:$PEER_PORT ssl;
  ssl_certificate /shared/peer.crt;
  ssl_certificate_key /etc/nginx/peer.key;
  location / { proxy_pass http://api; proxy_http_version 1.1; proxy_set_header Connection ""; }
}
EOF
sed -i 's/worker_connections .*/worker_connections 4096;/' /etc/nginx/nginx.conf
nginx

direct() { curl --fail --silent --noproxy '*' --output /dev/null "$@"; }
until direct "http://127.0.0.1:$EMPTY_PORT/" &&
  direct --cacert /shared/peer.crt "https://127.0.0.1:$PEER_PORT/v1/products/$(head -n 1 /shared/skus)"; do
  sleep 0.5
done
touch /shared/ready
wait
