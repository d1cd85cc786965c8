"""Removes server 3 with kazoo, reads while the quorum is lost, and writes once it is back."""

import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import NotReadOnlyCallError

client = KazooClient(sys.argv[1], timeout=4, read_only=True, auth_data=[("digest", "super:test")])
client.start(timeout=60)
client.create("/data", b"kept")
text, _ = client.reconfig(joining=None, leaving="3", new_members=None)

states = {"CONNECTED": threading.Event(), "CONNECTED_RO": threading.Event()}
client.add_listener(lambda _: states.get(client.client_state, threading.Event()).set())
print("members:", *(line.split("=")[0] for line in text.decode().splitlines()), flush=True)

assert states["CONNECTED_RO"].wait(60)
try:
    client.set("/data", b"lost")
except NotReadOnlyCallError:
    states["CONNECTED"].clear()
    print("read-only:", client.get("/data")[0].decode(), flush=True)

input()
assert states["CONNECTED"].wait(60)
client.retry(client.set, "/data", b"new")
print("written", flush=True)
