"""The client probe that uses kazoo. client-probe.ts describes the commands."""
import logging
import sys
import threading
import time

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import KazooException

WRITES = 4
REST_S = 0.005
EVENT_TIMEOUT_S = 5
FIGURES = ("pause_ms", "disconnects", "suspended", "latch", "failed", "wrong", "missed")


def result_of(call):
    try:
        return call.get()
    except KazooException:
        return None


class Session(threading.Thread):
    def __init__(self, path, servers):
        super().__init__(daemon=True)
        self.path = path
        self.figures = dict.fromkeys(FIGURES, 0)
        self.is_closing = False
        self.begun = self.succeeded = self.version = self.unknown = 0
        self.zk = KazooClient(servers, timeout=30)
        self.zk.start()
        self.zk.add_listener(self.on_state)
        self.zk.create(path)
        self.start()

    def on_state(self, state):
        if state == KazooState.SUSPENDED:
            self.figures["disconnects"] += 1

    def report(self):
        begun = self.begun
        while self.succeeded <= begun:
            time.sleep(0.001)
        figures, self.figures = self.figures, dict.fromkeys(FIGURES, 0)
        return " ".join([self.path, *map(str, figures.values())])

    def run(self):
        while not self.is_closing:
            started = time.monotonic()
            while not self.burst():
                time.sleep(REST_S)
            self.figures["pause_ms"] = max(self.figures["pause_ms"], 1000 * (time.monotonic() - started))
            self.succeeded = self.begun
            time.sleep(REST_S)
        self.zk.stop()
        self.zk.close()

    def burst(self):
        self.begun += 1
        fired = threading.Event()
        read = self.zk.get_async(self.path, watch=lambda event: event.type == "CHANGED" and fired.set())
        writes = [self.zk.set_async(self.path, b"x") for _ in range(WRITES)]
        failed = int(result_of(read) is None)
        for stat in map(result_of, writes):
            if stat is None:
                failed += 1
                self.unknown += 1
                continue
            if not 0 <= stat.version - self.version - 1 <= self.unknown:
                self.figures["wrong"] += 1
            self.version, self.unknown = stat.version, 0
        self.figures["failed"] += failed
        if failed == 0 and not fired.wait(EVENT_TIMEOUT_S):
            self.figures["missed"] += 1
        return failed == 0


logging.disable(logging.WARNING)
sessions = []
for line in sys.stdin:
    command, *args = line.split()
    if command == "open":
        sessions.append(Session(*args))
    elif command == "close":
        for session in sessions:
            session.is_closing = True
        while sessions:
            sessions.pop().join()
    print(";".join(each.report() for each in sessions) if command == "report" else "ok", flush=True)
