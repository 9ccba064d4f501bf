"""Runs in a container of test_access.py: tries each named thing with the container's own credentials."""

import json
import os
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

import pika
import psycopg
import valkey


def database(name: str) -> None:
    psycopg.connect(os.environ["DATABASE_URL"], dbname=name, connect_timeout=60).execute("SELECT 1")


def queues(name: str) -> None:
    parameters = pika.URLParameters(os.environ["AMQP_URL"])
    parameters.virtual_host = name
    pika.BlockingConnection(parameters).close()


def keys(pattern: str) -> None:
    valkey.ValkeyCluster(url=os.environ["REDIS_URL"]).get(pattern.replace("*", "key"))


def secret(name: str) -> None:
    os.stat(f"/run/secrets/{name}")


def port(address: str) -> None:
    host, _, number = address.partition(":")
    socket.create_connection((host, int(number)), timeout=5).close()


kinds = {"database": database, "queues": queues, "valkey": keys, "secret": secret, "port": port}
with ThreadPoolExecutor(100) as pool:
    tried = [(kind, name, pool.submit(kinds[kind], name)) for kind, name in json.load(sys.stdin)]
json.dump([(kind, name, repr(one.exception()) if one.exception() else "") for kind, name, one in tried], sys.stdout)
