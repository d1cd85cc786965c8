"""Kazoo's recipes across the death of a server. Usage: recipes.py HOST:PORT,... recipes|shared|held

Each recipe is a generator. It runs up to its `yield`, then the test kills a server, and then it runs to its end.
"""

import os
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor

from kazoo.client import KazooClient
from kazoo.recipe.cache import TreeCache
from kazoo.security import make_digest_acl

DEADLINE = 60  # seconds
HOSTS = sys.argv[1].split(",")
background = ThreadPoolExecutor(32).submit


def connect(first):
    hosts = HOSTS[first:] + HOSTS[:first]
    retry = dict(max_tries=-1, max_delay=0.2)
    client = KazooClient(hosts, timeout=120, randomize_hosts=False, connection_retry=retry, command_retry=retry)
    client.start(DEADLINE)
    return client


def wait_until(holds):
    deadline = time.monotonic() + DEADLINE
    while not holds():
        assert time.monotonic() < deadline, "timed out"
        time.sleep(0.01)


def results(futures):
    return [future.result(DEADLINE) for future in futures]


def contended_lock(clients):
    """Three clients keep taking one lock while the server dies."""
    tokens, inside, stop = [], threading.Lock(), threading.Event()

    def work(client):
        lock = client.Lock("/lock")
        while not stop.is_set():
            with lock:
                assert inside.acquire(blocking=False), "two holders"
                tokens.append((client.retry(client.exists, f"/lock/{lock.node}").czxid, client))
                inside.release()

    def all_take_turns():
        start = len(tokens)
        wait_until(lambda: any(it.done() for it in workers) or {who for _, who in tokens[start + 6:]} == set(clients))

    workers = [background(work, client) for client in clients]
    all_take_turns()
    yield
    all_take_turns()
    stop.set()
    results(workers)
    assert all(earlier < later for (earlier, _), (later, _) in zip(tokens, tokens[1:])), tokens


def read_write_lock(clients):
    readers = [client.ReadLock("/rw") for client in clients]
    assert all(reader.acquire(blocking=False) for reader in readers)
    writer = clients[0].WriteLock("/rw")
    writing = background(writer.acquire)
    wait_until(lambda: len(clients[0].get_children("/rw")) == 4)
    yield
    for reader in readers:
        assert not writing.done()
        reader.release()
    assert writing.result(DEADLINE)
    assert not clients[1].ReadLock("/rw").acquire(blocking=False)
    writer.release()
    assert clients[1].ReadLock("/rw").acquire(blocking=False)


def semaphore(clients):
    leases = [client.Semaphore("/semaphore", max_leases=3) for client in clients]
    assert all(lease.acquire() for lease in leases)
    yield
    fourth = clients[0].Semaphore("/semaphore", max_leases=3)
    assert not fourth.acquire(blocking=False)
    waiting = background(fourth.acquire)
    leases[1].release()
    assert waiting.result(DEADLINE)
    assert not leases[1].acquire(blocking=False)


def election(clients):
    leaders, resignations, runs = [], threading.Semaphore(0), []

    def lead(name):
        leaders.append(name)
        resignations.acquire()

    clients[0].ensure_path("/election")
    for name, client in enumerate(clients):
        runs.append(background(client.Election("/election").run, lead, name))
        wait_until(lambda: len(clients[0].get_children("/election")) > name)
    wait_until(lambda: leaders)
    yield
    for count in (1, 2, 3):
        wait_until(lambda: len(leaders) >= count)
        assert leaders == list(range(count)), leaders
        resignations.release()
    results(runs)


def barrier(clients):
    clients[0].Barrier("/barrier").create()
    yield
    assert not any(client.Barrier("/barrier").wait(0.01) for client in clients)
    waiting = [background(client.Barrier("/barrier").wait, DEADLINE) for client in clients]
    clients[1].Barrier("/barrier").remove()
    assert all(results(waiting))


def double_barrier(clients):
    barriers = [client.DoubleBarrier("/double", 3) for client in clients]
    clients[0].ensure_path("/double")
    entering = [background(it.enter) for it in barriers[:2]]
    wait_until(lambda: len(clients[0].get_children("/double")) == 2)
    assert not any(it.done() for it in entering)
    results(entering + [background(barriers[2].enter)])
    assert all(it.participating for it in barriers)
    yield
    leaving = [background(it.leave) for it in barriers[:2]]
    wait_until(lambda: len(set(clients[0].get_children("/double")) - {"ready"}) < 3)
    assert not any(it.done() for it in leaving)
    results(leaving + [background(barriers[2].leave)])


def counter(clients):
    def add(client):
        count = client.Counter("/counter")
        for _ in range(5):
            count += 1

    results([background(add, client) for client in clients])
    yield
    results([background(add, client) for client in clients])
    clients[0].sync("/")
    assert clients[0].Counter("/counter").value == 30


def queue(clients):
    for client, (value, priority) in zip(clients, [(b"late", 200), (b"first", 50), (b"second", 50)]):
        client.Queue("/queue").put(value, priority)
    yield
    assert [client.Queue("/queue").get() for client in clients] == [b"first", b"second", b"late"]
    assert clients[2].Queue("/queue").get() is None


def locking_queue(clients):
    queues = [client.LockingQueue("/work") for client in clients]
    queues[0].put_all([b"a", b"b", b"c"])
    assert [it.get(DEADLINE) for it in queues] == [b"a", b"b", b"c"]
    yield
    assert clients[0].LockingQueue("/work").get(0.01) is None, "every job is taken"
    assert all(it.holds_lock() and it.consume() for it in queues)
    assert len(queues[2]) == 0


def party(clients):
    parties = [client.Party("/party", str(name)) for name, client in enumerate(clients)]
    for it in parties:
        it.join()
    yield
    assert sorted(parties[0]) == ["0", "1", "2"]
    guest = connect(0)
    guest.Party("/party", "guest").join()
    wait_until(lambda: len(parties[1]) == 4)
    guest.stop()
    parties[0].leave()
    wait_until(lambda: sorted(parties[1]) == ["1", "2"])


def watchers(clients):
    clients[0].create("/watched", b"0")
    values, names = [[] for _ in clients], [[] for _ in clients]
    for client, own_values, own_names in zip(clients, values, names):
        client.sync("/")
        client.DataWatch("/watched", lambda value, stat, event, seen=own_values: seen.append(value))
        client.ChildrenWatch("/watched", own_names.append)
    yield
    for value in (b"1", b"2"):
        clients[1].set("/watched", value)
        clients[2].create("/watched/" + value.decode())
        wait_until(lambda: all(seen[-1] == value for seen in values))
    wait_until(lambda: all(sorted(seen[-1]) == ["1", "2"] for seen in names))
    assert all(seen == sorted(seen) and set(seen) == {b"0", b"1", b"2"} for seen in values), values


def tree_cache(clients):
    def all_show(path, value):
        wait_until(lambda: all(getattr(cache.get_data(path), "data", None) == value for cache in caches))

    clients[0].create("/tree/a/b", b"old", makepath=True)
    caches = [TreeCache(client, "/tree") for client in clients]
    for cache in caches:
        cache.start()
    all_show("/tree/a/b", b"old")
    yield
    clients[1].set("/tree/a/b", b"new")
    all_show("/tree/a/b", b"new")
    clients[2].create("/tree/c/d", b"added", makepath=True)
    clients[2].delete("/tree/a", recursive=True)
    all_show("/tree/c/d", b"added")
    all_show("/tree/a/b", None)


def fencing_token(clients):
    def take(zk):
        # The manual shows these lines.
        lock = zk.Lock("/locks/printer")
        with lock:
            token = zk.exists(f"{lock.path}/{lock.node}").czxid
            return token

    tokens = [take(client) for client in clients]
    yield
    # The sequence numbers begin anew in a new folder. The tokens go on rising.
    clients[2].delete("/locks", recursive=True)
    tokens += [take(client) for client in reversed(clients)]
    assert tokens == sorted(set(tokens)), tokens


def server_version(clients):
    yield
    assert clients[0].server_version() == (3, 8, 0) and clients[0].command(b"ruok") == "imok"


RECIPES = [contended_lock, read_write_lock, semaphore, election, barrier, double_barrier, counter, queue, locking_queue]
RECIPES += [party, watchers, tree_cache, fencing_token, server_version]


def recipes():
    clients, states = [connect(first) for first in range(3)], []
    for client in clients:
        client.add_listener(states.append)
    runs = [recipe(clients) for recipe in RECIPES]
    for run in reversed(runs):
        next(run)
    print("kill", flush=True)
    sys.stdin.readline()
    wait_until(lambda: "CONNECTED" in states)
    for client in clients:
        client.retry(client.sync, "/")
    for recipe, run in zip(RECIPES, runs):
        assert next(run, "ended") == "ended"
        print("works:", recipe.__name__, flush=True)
    assert "LOST" not in states, states
    print("done", flush=True)


def shared():
    """Takes and releases one lock, as the test says. Prints the token of each grant."""
    client = connect(0)
    lock = client.Lock("/shared")
    for line in sys.stdin:
        if line == "release\n":
            lock.release()
        elif lock.acquire(blocking=line == "acquire\n"):
            print(client.retry(client.exists, f"/shared/{lock.node}").czxid, flush=True)
        else:
            print("busy", flush=True)


def held():
    """Holds a lock behind a digest access list, and fills a semaphore of two leases, until the input ends."""
    clients = [connect(0) for _ in range(4)]
    owner = clients.pop()
    owner.ensure_path("/kazoo")
    owner.add_auth("digest", "owner:secret")
    owner.default_acl = [make_digest_acl("owner", "secret", all=True)]
    owner.Lock("/kazoo/private", "private-holder").acquire()

    first, second, waiter = [client.Semaphore("/kazoo/pool", "pool-client", max_leases=2) for client in clients]
    first.acquire()
    second.acquire()
    background(waiter.acquire)
    wait_until(lambda: owner.get_children(waiter.lock_path))
    print("held", flush=True)
    sys.stdin.read()


try:
    {"recipes": recipes, "shared": shared, "held": held}[sys.argv[2]]()
except Exception:
    traceback.print_exc()
    os._exit(1)  # Threads that wait for a lock would keep the process alive.
os._exit(0)
