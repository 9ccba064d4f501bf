"""What the plan knows of common images by their names, since it does not pull them."""

import re

from freehold.compose.read.service import Service

# Servers that only other services should reach, with the port on which they do.
STORES = {
    r"postgres(ql)?|postgis|pgvector|pgvecto-rs|timescaledb(-ha)?|paradedb|pgautoupgrade|pgbouncer": 5432,
    r"mysql(-server)?|mariadb|percona(-server)?": 3306,
    r"redis(-stack(-server)?)?|valkey|keydb|dragonfly|redismod": 6379,
    r"mongo(db)?(-community-server)?|ferretdb": 27017,
    r"(elastic|open)search": 9200,
    r"clickhouse(-server)?": 8123,
    r"(cp-)?kafka|redpanda": 9092,
    r"(cp-)?zookeeper": 2181,
    r"mssql(-server)?|azure-sql-edge": 1433,
    "logstash": 5044,
    "rabbitmq": 5672,
    "memcached": 11211,
    "meilisearch": 7700,
    "typesense": 8108,
    "qdrant": 6333,
    "solr": 8983,
    "nats": 4222,
    "minio": 9000,
    "influxdb": 8086,
    "couchdb": 5984,
    "cassandra": 9042,
    "neo4j": 7687,
    "etcd": 2379,
}
# Tools for developers and operators. Many have no login.
TOOLS = (
    r"adminer|phpmyadmin|pgadmin4?|pgweb|mongo-express|redis-?(commander|insight)|mailpit|mailhog|maildev|mailcatcher|"
    r"smtp4dev|inbucket|flower|jaeger|all-in-one|kibana|prometheus|dozzle|portainer(-ce)?|(kafka|temporal)-ui|"
    r"selenium|standalone-chrom\w+|tika|gotenberg|ollama"
)
# Applications that create databases, or need one with another locale.
WITH_OWN_DATABASES = ("odoo", "auto-setup", "synapse", "zitadel", "zabbix-server-pgsql")
# Their migrations create roles, or extensions that an owner may not.
WITH_SUPERUSER = ("chatwoot", "windmill", "teslamate")
CONSOLES = r"(aws|wp)?-?cli|composer|npm|artisan|shell|console|toolbox"
NEEDLESS = {
    r"certbot|acme-companion|letsencrypt-nginx-proxy-companion|docker-gen": "the edge gets the certificates",
    r"watchtower|diun|ouroboros": "`freehold deploy` updates the images",
    r"autoheal": "the platform restarts replicas",
    r"(docker-)?socket-proxy": "replicas get no Docker socket",
}


def store_port(service: Service) -> int:
    """Return the usual port of a store, or 0 for another service."""
    name = service.key if "build" in service.fields.values else service.program
    return next((port for names, port in STORES.items() if re.fullmatch(names, name)), 0)


def is_tool(service: Service) -> bool:
    """Return whether a service is a tool next to the application."""
    is_editor = re.search(r"\b(prisma|drizzle-kit)(@\S+)? studio\b", " ".join(service.words("command")))
    return bool(is_editor) or any(re.fullmatch(TOOLS, name) for name in (service.program, service.key))


def is_helper(service: Service) -> bool:
    """Return whether a service is a store or a tool."""
    return is_tool(service) or bool(store_port(service))


def needless(service: Service) -> str:
    """Return the outcome of a service that the platform does not need to run, or nothing."""
    reasons = [reason for names, reason in NEEDLESS.items() if re.fullmatch(names, service.program)]
    runs = ("command", "restart", "ports", "expose", "healthcheck")
    if re.fullmatch(CONSOLES, service.key) and not any(service.fields.values.get(key) for key in runs):
        reasons.append("it is for `docker compose run`, and would end at once")
    return f"left out, because {reasons[0]}" if reasons and service.may_be_replaced else ""
