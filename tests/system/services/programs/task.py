"""The program of the tasks in test_tasks.py. It records each run, and does what the event's body says."""

import json
import os
import sys
import time
from pathlib import Path

event = json.load(sys.stdin)
began, (what, _, value) = time.time(), event.get("body", "").partition(" ")
if event["source"] != "http":
    import psycopg

    time.sleep(float(value) if what == "sleep" else 0)
    with psycopg.connect(os.environ["DATABASE_URL"], connect_timeout=5) as connection:
        connection.execute("INSERT INTO events VALUES (%s, %s, %s)", (json.dumps(event), began, time.time()))
    print("recorded", event["id"])
    sys.exit(what == "fail" and event["attempt"] <= int(value))
elif what == "print":
    sys.stdout.write(value)
elif what == "exec":
    os.execvp("sh", ["sh", "-c", value])  # noqa: S606  (the test chooses the command)
else:
    time.sleep(float(value) if what == "sleep" else 0)
    Path("/tmp/used").touch(exist_ok=False)  # noqa: S108  (fails if a container got two events)
    json.dump({**event, "began": began, "ended": time.time(), "version": os.environ.get("VERSION")}, sys.stdout)
