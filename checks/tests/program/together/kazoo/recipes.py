"""Kazoo's recipes at a server, by two clients each. Prints a line for each recipe that works."""

import os
import sys
import threading

from kazoo.client import KazooClient
from kazoo.exceptions import BadVersionError, NoNodeError, RolledBackError

LIMIT = 60  # seconds for everything


def give_up():
    print("gave up after %d s" % LIMIT, flush=True)
    os._exit(3)


watchdog = threading.Timer(LIMIT, give_up)
watchdog.daemon = True
watchdog.start()


def client():
    made = KazooClient(hosts=sys.argv[1], timeout=20)
    made.start(timeout=20)
    return made


a, b = client(), client()


def beside(work):
    """Runs something in a thread; call the result to wait for its value."""
    found = []
    thread = threading.Thread(target=lambda: found.append(work()), daemon=True)
    thread.start()

    def wait():
        thread.join(20)
        assert found, "it never ended"
        return found[0]

    return wait


def lock():
    one, other = a.Lock("/lock", "one"), b.Lock("/lock", "other")
    assert one.acquire()
    assert not other.acquire(blocking=False)
    waits = beside(other.acquire)
    while one.contenders() != ["one", "other"]:
        pass
    one.release()
    assert waits()
    other.release()


def read_write_lock():
    one, other = a.ReadLock("/shared"), b.ReadLock("/shared")
    assert one.acquire() and other.acquire()
    writer = a.WriteLock("/shared")
    assert not writer.acquire(blocking=False)
    one.release()
    other.release()
    assert writer.acquire()
    assert not b.ReadLock("/shared").acquire(blocking=False)
    writer.release()


def semaphore():
    permits = [who.Semaphore("/permits", max_leases=2) for who in (a, b, a)]
    assert permits[0].acquire() and permits[1].acquire()
    assert not permits[2].acquire(blocking=False)
    permits[0].release()
    assert permits[2].acquire()


def election():
    led = []
    a.Election("/election", "one").run(led.append, "one")
    b.Election("/election", "other").run(led.append, "other")
    assert led == ["one", "other"], led


def barrier():
    a.Barrier("/barrier").create()
    waits = beside(lambda: b.Barrier("/barrier").wait(20))
    a.Barrier("/barrier").remove()
    assert waits()


def double_barrier():
    both = [who.DoubleBarrier("/double", 2, name) for who, name in ((a, "one"), (b, "other"))]
    for each in [beside(one.enter) for one in both]:
        each()
    for each in [beside(one.leave) for one in both]:
        each()


def queue():
    ours = a.Queue("/queue")
    for value, priority in ((b"late", 200), (b"first", 50), (b"second", 50)):
        ours.put(value, priority)
    assert [b.Queue("/queue").get() for _ in range(4)] == [b"first", b"second", b"late", None]


def locking_queue():
    a.LockingQueue("/work").put(b"job")
    worker = b.LockingQueue("/work")
    assert worker.get(timeout=20) == b"job"
    assert worker.consume()


def counter():
    for each in [beside(lambda who=who: [who.Counter("/counter").__add__(1) for _ in range(20)]) for who in (a, b)]:
        each()
    assert a.Counter("/counter").value == 40


def party():
    a.Party("/party", "one").join()
    b.Party("/party", "other").join()
    assert sorted(a.Party("/party")) == ["one", "other"]


def watches():
    a.ensure_path("/watched")
    changes, seen = [], threading.Event()

    @a.DataWatch("/watched")
    def data(value, stat):
        changes.append(value)
        if value == b"last":
            seen.set()

    @a.ChildrenWatch("/watched")
    def children(names):
        changes.append(sorted(names))

    b.create("/watched/child")
    b.set("/watched", b"last")
    assert seen.wait(20)
    assert ["child"] in changes and changes.index(["child"]) < changes.index(b"last"), changes


def transaction():
    both = a.transaction()
    both.create("/both", b"1")
    both.set_data("/both", b"2")
    assert both.commit()[0] == "/both"
    none = a.transaction()
    none.create("/none")
    none.check("/both", version=9)
    none.delete("/both")
    before, reason, after = none.commit()
    assert isinstance(before, RolledBackError) and isinstance(reason, BadVersionError), (before, reason)
    assert a.exists("/none") is None and a.get("/both")[0] == b"2"
    try:
        a.get("/none")
    except NoNodeError:
        return
    raise AssertionError("there is no such node")


def with_ours():
    """One lock with a client that is not Kazoo's. The test gives the steps."""

    def step(word):
        print(word, flush=True)
        sys.stdin.readline()

    ours = a.Lock("/ours", "kazoo")
    a.ensure_path("/ours")
    step("ready")  # the other client takes the lock
    assert not ours.acquire(blocking=False)
    assert b.Lock("/ours").contenders() == ["quorate"], b.Lock("/ours").contenders()
    waits = beside(ours.acquire)
    while len(b.Lock("/ours").contenders()) < 2:
        pass
    step("waits")  # the other client gives it back, and wants it again
    assert waits()
    while b.Lock("/ours").contenders() != ["kazoo", "quorate"]:
        pass
    print("holds", flush=True)
    ours.release()


if sys.argv[2] == "ours":
    with_ours()
else:
    recipes = [lock, read_write_lock, semaphore, election, barrier, double_barrier, queue, locking_queue, counter]
    for recipe in recipes + [party, watches, transaction]:
        recipe()
        print("works:", recipe.__name__, flush=True)
a.stop()
b.stop()
