"""Places twenty orders. Like a phone's app, it repeats a request that gets no answer."""

import time
from urllib.request import Request, urlopen

for order in range(20):
    while True:
        try:
            urlopen(Request(f"http://web:8000/orders/{order}", method="PUT"), timeout=2)
            break
        except OSError:
            time.sleep(1)
    time.sleep(0.3)
