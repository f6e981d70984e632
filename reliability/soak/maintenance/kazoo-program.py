"""Writes through the proxy with kazoo, and prints each version and each loss of its session.

    python3 kazoo-program.py ADDRESS
"""
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

client = KazooClient(sys.argv[1], timeout=30)
client.add_listener(lambda state: print("state", state, flush=True))
client.start(60)
client.create("/kazoo", ephemeral=True)
while True:
    try:
        print("version", client.set("/kazoo", b"x").version, flush=True)
    except ConnectionLoss:
        pass
    time.sleep(0.2)
