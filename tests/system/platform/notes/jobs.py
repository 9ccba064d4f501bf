"""A small Django application with Celery that knows nothing of Freehold: it reads only REDIS_URL."""

from __future__ import annotations

import os
from http import HTTPStatus

import redis
from celery import Celery
from django.conf import settings
from django.core.cache import cache
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse
from django.urls import path

URL = os.environ["REDIS_URL"]
settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    CACHES={"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": URL, "TIMEOUT": None}},
    LOGGING={"version": 1, "handlers": {"out": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["out"]}},
)
application = get_wsgi_application()
app = Celery("jobs", broker=URL, backend=URL)


def upper(text: str) -> str:
    """Do the work of a task."""
    return text.upper()


shout = app.task(name="shout")(upper)


def keys(request: HttpRequest, key: str) -> HttpResponse:
    """Store a text, or read it."""
    try:
        if request.method == "POST":
            cache.set(key, request.body.decode())
            return HttpResponse()
        return HttpResponse(cache.get(key, ""))
    except redis.RedisError as error:
        return HttpResponse(str(error), status=HTTPStatus.SERVICE_UNAVAILABLE)


urlpatterns = [
    path("health", lambda _: HttpResponse()),
    path("jobs/keys/<key>", keys),
    path("jobs/tasks/<text>", lambda _, text: HttpResponse(shout.delay(text).get(timeout=10))),
    path("jobs/workers", lambda _: HttpResponse(str(len(app.control.ping(timeout=2))))),
]
