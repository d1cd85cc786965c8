"""Uses kazoo over TLS, and reads large replies through a small socket buffer."""
import socket
import ssl
import struct
import sys

from kazoo.client import KazooClient

port = int(sys.argv[1])
zk = KazooClient(f"127.0.0.1:{port}", timeout=40, use_ssl=True, ca="ca.pem", certfile="own.pem", keyfile="own.pem")
zk.start(60)
data = bytes(range(251)) * 1000
with zk.Lock("/lock"):
    zk.create("/large", data)
zk.stop()

context = ssl.create_default_context(cafile="ca.pem")
context.verify_flags &= ~ssl.VERIFY_X509_STRICT
context.load_cert_chain("own.pem")
plain = socket.socket()
plain.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
plain.settimeout(60)
plain.connect(("127.0.0.1", port))
stream = context.wrap_socket(plain, server_hostname="127.0.0.1").makefile("rwb")


def send(body):
    stream.write(struct.pack(">i", len(body)) + body)
    stream.flush()


def receive():
    return stream.read(int.from_bytes(stream.read(4), "big"))


send(struct.pack(">iqiqi16x", 0, 0, 40000, 0, 16))
receive()
for xid in range(48):
    send(struct.pack(">iii6s?", xid, 4, 6, b"/large", False))
for xid in range(48):
    assert receive()[20:-68] == data, xid
