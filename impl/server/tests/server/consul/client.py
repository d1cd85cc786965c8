"""Uses two servers with py-consul. In the middle it kills the third, their leader."""

import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor

import consul

token, leader, *ports = sys.argv[1:]
one, other = (consul.Consul(host="127.0.0.1", port=int(port), token=token) for port in ports)

assert one.kv.put("app/a", b"\x00\xff", flags=7)
index, entry = other.kv.get("app/a")
assert (entry["Value"], entry["Flags"]) == (b"\x00\xff", 7)
assert not one.kv.put("app/a", "x", cas=0)
assert one.agent.service.register("web", port=80, tags=["v1"], check=consul.Check.ttl("1h"))
assert one.agent.service.register("api", check=consul.Check.http(f"http://127.0.0.1:{ports[1]}/healthz", "1s"))
assert other.health.service("web", passing=True)[1] == []
holder, rival = one.session.create(name="holder", ttl=60, lock_delay=0), other.session.create()
assert one.kv.put("lock", "one", acquire=holder)

with ThreadPoolExecutor() as pool:
    watch = pool.submit(other.kv.get, "app/a", index=index, wait="50s")
    os.kill(int(leader), signal.SIGKILL)
    assert one.kv.put("app/a", "new", cas=entry["ModifyIndex"])
    assert watch.result()[1]["Value"] == b"new"

assert one.session.renew(holder)["Name"] == "holder"
assert not other.kv.put("lock", "other", acquire=rival)
assert one.session.destroy(holder)
assert other.kv.put("lock", "other", acquire=rival)
assert one.agent.check.ttl_pass("service:web")
assert other.health.service("web", passing=True, tag="v1")[1][0]["Service"]["Port"] == 80
index, passing = other.health.service("api", passing=True)
assert passing or other.health.service("api", passing=True, index=index, wait="50s")[1]
assert one.agent.service.maintenance("web", "true", "upgrade")
assert "upgrade" in [check["Notes"] for check in other.health.state("critical")[1]]
assert one.catalog.register("outside", "127.0.0.9", service={"Service": "db"})
assert sorted(other.catalog.services()[1]) == ["api", "consul", "db", "web"]
# py-consul 1.8 sends no token with a transaction.
one.http.session.headers["X-Consul-Token"] = token
assert one.txn.put([{"KV": {"Verb": "set", "Key": "app/b/c", "Value": "eA=="}}])["Errors"] is None
assert other.kv.get("app/", keys=True, separator="/")[1] == ["app/a", "app/b/"]
assert one.kv.delete("app", recurse=True)
assert other.kv.get("app/a")[1] is None
assert len(one.agent.members()) == 3
