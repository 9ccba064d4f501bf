"""`orders receipts`: write the receipts that are due, then end. The platform runs this as a task, every minute."""

import time

from psycopg import AsyncConnection

from orders.http.errors import UnavailableError
from orders.operations.errors import CommandError
from orders.receipts import repository
from orders.receipts.document import render
from orders.receipts.schemas import MEDIA_TYPE, key
from orders.settings import Settings
from orders.stores.bucket import Bucket

# The next run does the rest.
WORK_SECONDS = 45
_BATCH = 50


async def write_due(settings: Settings) -> int:
    """Return how many receipts were written. After a failure, the next run repeats the last batch."""
    bucket, written, end = Bucket(), 0, time.monotonic() + WORK_SECONDS
    address = settings.conninfo(settings.database_url)
    try:
        async with await AsyncConnection.connect(address, autocommit=True, prepare_threshold=None) as connection:
            while time.monotonic() < end and (events := await repository.due(connection, _BATCH)):
                for receipt in filter(None, (receipt for _, receipt in events)):
                    await bucket.put(key(receipt.customer_id, receipt.order_id), render(receipt), MEDIA_TYPE)
                    written += 1
                await repository.move(connection, events[-1][0])
    except UnavailableError as error:
        raise CommandError(str(error)) from error
    finally:
        await bucket.stop()
    return written
