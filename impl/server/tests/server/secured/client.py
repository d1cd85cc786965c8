"""Reads lines of the form `LOGIN HOSTS OPERATION PATH`, and prints the result or the error code of each.

A login is `nobody`, a SASL user, or a certificate file. Each keeps its session.
"""

import collections
import functools
import logging
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import AuthFailedError, ZookeeperError
from kazoo.retry import KazooRetry
from kazoo.security import CREATOR_ALL_ACL


def credentials(login):
    if login == "nobody":
        return {}
    if login.endswith(".pem"):
        return {"use_ssl": True, "ca": "ca.pem", "certfile": login, "keyfile": login}

    user = "alice" if login == "wrong" else login
    return {"sasl_options": {"mechanism": "DIGEST-MD5", "username": user, "password": f"hunter2-{login}"}}


@functools.cache
def connect(login, hosts):
    client = KazooClient(hosts, timeout=300, connection_retry=KazooRetry(-1, max_delay=1), **credentials(login))

    # Kazoo passes quickly through the states of a refused connection, which `start` and later requests would miss.
    states = collections.defaultdict(threading.Event, CONNECTED=threading.Event())
    client.add_listener(lambda _: states[client.client_state].set())
    client.start_async()
    assert states["CONNECTED"].wait(60)
    return client, states


def perform(client, operation, path):
    if operation == "create":
        client.create(path, acl=CREATOR_ALL_ACL, ephemeral=True)
    else:
        client.set(path, b"")

    acl, _ = client.get_acls(path)
    return " ".join(f"{entry.id.scheme}:{entry.id.id}" for entry in acl)


logging.disable(logging.WARNING)
for line in sys.stdin:
    login, hosts, operation, path = line.split()
    client, states = connect(login, hosts)
    try:
        print(KazooRetry(60, max_delay=1)(perform, client, operation, path), flush=True)
    except ZookeeperError as error:
        print(AuthFailedError.code if "AUTH_FAILED" in states else error.code, flush=True)
