"""Servers and a client of the stock gRPC library, around a proxy. Usage: SCENARIO PROXY ADMIN INSTANCE..."""

import sys
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import grpc

scenario, proxy, admin, *addresses = sys.argv[1:]


class Server:
    def __init__(self, address):
        self.address = address
        self.is_available = True
        self.is_serving = True

        self.server = grpc.server(ThreadPoolExecutor(16))
        self.add("test", Call=grpc.unary_unary_rpc_method_handler(self.call), Echo=grpc.stream_stream_rpc_method_handler(self.echo))
        self.add("grpc.health.v1.Health", Check=grpc.unary_unary_rpc_method_handler(self.check))
        self.server.add_insecure_port(address)
        self.server.start()

    def add(self, service, **methods):
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler(service, methods)])

    def call(self, _request, context):
        if not self.is_available:
            context.abort(grpc.StatusCode.UNAVAILABLE, "unavailable")
        return self.address.encode()

    def echo(self, requests, _context):
        yield from requests

    def check(self, request, _context):
        return b"\x08\x01" if self.is_serving and request == b"\x0a\x04test" else b"\x08\x02"


def wait_for(condition):
    deadline = time.monotonic() + 25
    while not condition():
        assert time.monotonic() < deadline, "the condition did not hold within 25 s"
        time.sleep(0.01)


def is_serving(address):
    page = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{admin}/metrics").read()
    return f'instance_serving{{route="/",address="{address}"}} 1' in page.decode()


def call():
    try:
        return channel.unary_unary("/test/Call")(b"", timeout=25).decode()
    except grpc.RpcError as error:
        return f"{error.code().name}: {error.details()}"


def stream():
    def messages():
        for number in range(10):
            time.sleep(0.1)
            yield bytes([number])

    assert b"".join(channel.stream_stream("/test/Echo")(messages(), timeout=25)) == bytes(range(10))


def restart():
    done = threading.Event()
    answers = []

    def repeat(action):
        count = 0
        while not done.wait(0.005):
            action()
            count += 1
        return count

    with ThreadPoolExecutor(8) as pool:
        loops = [pool.submit(repeat, action) for action in [stream, lambda: answers.append(call())] * 4]
        try:
            wait_for(lambda: len(answers) > 50)
            for index, address in enumerate(addresses):
                # On `stop`, the library cancels calls that no handler has taken yet, also without a proxy.
                # So a server first reports NOT_SERVING. Its open streams go on after its GOAWAY.
                servers[index].is_serving = False
                wait_for(lambda: not is_serving(address))
                withdrawn = len(answers)
                wait_for(lambda: len(answers) > withdrawn + 40)

                servers[index].server.stop(25).wait()
                servers[index] = Server(address)
                restarted = len(answers)
                wait_for(lambda: answers[restarted:].count(address) > 20)
        finally:
            done.set()

    counts = [loop.result() for loop in loops]
    assert set(answers) == set(addresses), [answer for answer in answers if answer not in addresses]
    print(f"{len(answers)} calls and {sum(counts[::2])} streams")


def unavailable():
    servers[0].is_available = False
    assert sum(call() not in addresses for _ in range(100)) <= 10
    assert not is_serving(addresses[0])


def check():
    servers[0].is_serving = False
    wait_for(lambda: not is_serving(addresses[0]))
    assert {call() for _ in range(50)} == set(addresses[1:])

    for server in servers:
        server.is_serving = False
    wait_for(lambda: call() == "UNAVAILABLE: no instance is available")


servers = [Server(address) for address in addresses]
channel = grpc.insecure_channel(proxy, [("grpc.enable_retries", 0), ("grpc.enable_http_proxy", 0)])
wait_for(lambda: all(map(is_serving, addresses)))
{"restart": restart, "unavailable": unavailable, "check": check}[scenario]()

for server in servers:
    server.server.stop(0).wait()
