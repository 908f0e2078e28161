"""Ships the orders that web has stored."""

import signal
import sys
import time

from database import query
from pg8000.native import Error

signal.signal(signal.SIGTERM, lambda *_: sys.exit())
while True:
    try:
        for [order] in query("UPDATE orders SET shipped = true WHERE NOT shipped RETURNING id"):
            print(f"shipped order {order}")
    except (Error, OSError) as error:
        print(f"the database does not answer: {error}")
    time.sleep(2)
