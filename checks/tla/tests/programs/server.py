"""Hands out blocks of ids, and logs each step. With the argument `forgetful`, a restart loses the next free id."""

import json
import sys

MAX = 4


class Server:
    def __init__(self, disk):
        self.disk = disk
        self.next = disk.get("next", 0)

    def allocate(self, client, size):
        if self.next + size > MAX:
            print(json.dumps({"action": "Refuse"}))
            return
        self.next += size
        if sys.argv[1] != "forgetful":
            self.disk["next"] = self.next
        print(json.dumps({"action": "Allocate", "c": client, "size": size, "state.next": self.next}))


disk = {}
server = Server(disk)
server.allocate("c1", 2)
server.allocate("c2", 1)
server.allocate("c1", 2)
Server(disk).allocate("c2", 1)
