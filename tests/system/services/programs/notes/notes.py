"""A small Django application that knows nothing of Freehold: it reads only the usual environment variables."""

from __future__ import annotations

import os
from http import HTTPStatus
from typing import Any
from urllib.parse import urlencode

import boto3
import dj_database_url
import pika
import redis
import requests
from celery import Celery
from django.apps import apps
from django.conf import settings
from django.core.cache import cache
from django.core.management import execute_from_command_line
from django.core.wsgi import get_wsgi_application
from django.db import OperationalError
from django.http import HttpRequest, HttpResponse, HttpResponseRedirect
from django.urls import path
from django.utils import timezone

URL = os.environ["REDIS_URL"]
settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django.contrib.sessions"],
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL, "TIMEOUT": None}},
    DATABASES={"default": dj_database_url.config(), "read": dj_database_url.config("DATABASE_READ_URL")},
    LOGGING={"version": 1, "handlers": {"out": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["out"]}},
)
application = get_wsgi_application()
app = Celery("notes", broker=URL, backend=URL)


def upper(text: str) -> str:
    """Do the work of a task."""
    return text.upper()


shout = app.task(name="shout")(upper)


def keys(request: HttpRequest, key: str) -> HttpResponse:
    """Store a text in the cache, or read it."""
    try:
        if request.method == "POST":
            cache.set(key, request.body.decode())
            return HttpResponse()
        return HttpResponse(cache.get(key, ""))
    except redis.RedisError as error:
        return HttpResponse(str(error), status=HTTPStatus.SERVICE_UNAVAILABLE)


def _transit(operation: str, **body: str) -> dict[str, str]:
    url = f"{os.environ['VAULT_ADDR']}/v1/transit/{operation}/{os.environ['VAULT_TRANSIT_KEY']}"
    answer = requests.post(url, json=body, headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]}, timeout=10)
    answer.raise_for_status()
    return dict(answer.json()["data"])


def encrypted(_: HttpRequest, text: str) -> HttpResponse:
    """Encrypt Base64 and decrypt it again. An error has the status 200 too, or the edge would hide it by a retry."""
    try:
        return HttpResponse(
            _transit("decrypt", ciphertext=_transit("encrypt", plaintext=text)["ciphertext"])["plaintext"]
        )
    except requests.RequestException as error:
        return HttpResponse(repr(error))


def rows(request: HttpRequest, key: str) -> HttpResponse:
    """Store a text in a table that Django's own migration creates, or read it from a standby."""
    table = apps.get_model("sessions.Session").objects
    try:
        if request.method == "POST":
            table.create(session_key=key, session_data=request.body.decode(), expire_date=timezone.now())
            return HttpResponse()
        return HttpResponse(table.using("read").filter(session_key=key).values_list("session_data", flat=True))
    except OperationalError as error:
        return HttpResponse(str(error), status=HTTPStatus.SERVICE_UNAVAILABLE)


def messages(request: HttpRequest, queue: str) -> HttpResponse:
    """Publish a message, or take one. DELETE rejects it."""
    with pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])) as connection:
        channel = connection.channel()
        if request.method == "POST":
            channel.confirm_delivery()
            channel.basic_publish("", queue, request.body, mandatory=True)
            return HttpResponse()
        taken, _, body = channel.basic_get(queue)
        if taken and request.method == "DELETE":
            channel.basic_reject(taken.delivery_tag, requeue=False)
        elif taken:
            channel.basic_ack(taken.delivery_tag)
        return HttpResponse(body or b"")


def objects(request: HttpRequest, key: str) -> HttpResponse:
    """Store an object."""
    boto3.client("s3").put_object(Bucket=os.environ["AWS_BUCKET"], Key=key, Body=request.body)
    return HttpResponse()


def _client() -> dict[str, Any]:
    return {"client_id": os.environ["OIDC_CLIENT_ID"], "redirect_uri": os.environ["OIDC_REDIRECT_URI"]}


def login(_: HttpRequest) -> HttpResponse:
    """Send the browser to the login page."""
    query = urlencode(_client() | {"response_type": "code", "scope": "openid profile email"})
    return HttpResponseRedirect(f"{os.environ['OIDC_AUTHORIZATION_URL']}?{query}")


def callback(request: HttpRequest) -> HttpResponse:
    """Show the email address of the user who has logged in."""
    form = {"grant_type": "authorization_code", "code": request.GET["code"]}
    form |= _client() | {"client_secret": os.environ["OIDC_CLIENT_SECRET"]}
    token = requests.post(os.environ["OIDC_TOKEN_URL"], form, timeout=10).json()["access_token"]
    user = requests.get(os.environ["OIDC_USERINFO_URL"], headers={"Authorization": f"Bearer {token}"}, timeout=10)
    return HttpResponse(user.json()["email"])


urlpatterns = [
    path("health", lambda _: HttpResponse()),
    path("notes/rows/<key>", rows),
    path("notes/keys/<key>", keys),
    path("notes/tasks/<text>", lambda _, text: HttpResponse(shout.delay(text).get(timeout=10))),
    path("notes/workers", lambda _: HttpResponse(str(len(app.control.ping(timeout=2))))),
    path("notes/encrypted/<text>", encrypted),
    path("notes/messages/<queue>", messages),
    path("notes/objects/<key>", objects),
    path("notes/login", login),
    path("notes/login/callback", callback),
]

if __name__ == "__main__":
    execute_from_command_line()
