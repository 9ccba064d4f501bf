"""The pages of the board."""

from __future__ import annotations

from django.conf import settings
from django.db import connection
from django.http import HttpRequest, JsonResponse
from django.middleware.csrf import get_token
from django.urls import path

from .tasks import pin

RUNS = """
    SELECT role, release, date_part('epoch', min(at)), date_part('epoch', max(at))
    FROM sign GROUP BY role, release, process ORDER BY min(at)
"""


def board(request: HttpRequest) -> JsonResponse:
    """Give the note of a POST to the worker. Show the notes, and when each background process ran."""
    if request.method == "POST":
        pin.delay(request.POST["text"])
    with connection.cursor() as cursor:
        notes = [text for (text,) in cursor.execute("SELECT text FROM note")]
        runs = list(cursor.execute(RUNS))
    return JsonResponse({"release": settings.RELEASE, "notes": notes, "runs": runs, "token": get_token(request)})


urlpatterns = [path("", board)]
