"""A pytest plugin that makes kazoo's own tests start this project's server instead of Java.

kazoo's harness writes zoo.cfg, the JAAS file and the key stores, and it stops the processes. The environment says:

KAZOO_SERVER  the server program
KAZOO_LOGS    the directory for the servers' output
KAZOO_SHARD   "2/4" runs the third of four parts of the tests
KAZOO_PORTS   the first of 30 consecutive ports that are reserved for this run
INTEROP_PROXY with 1, a `menagerie proxy` for all servers takes the plain client port of each
"""

import os
import re
import socket
import subprocess
import time
import types

import pytest
from kazoo.testing import KazooTestCase, KazooTestHarness, common

NODE = ("node",)
LOOPBACK_KEYS = ("clientPortAddress", "secureClientPortAddress", "admin.serverAddress")

# These stop one server and continue on another, or change the members of the ensemble.
NEED_AN_ENSEMBLE = ("::test_update_host_list", "::TestReadOnlyMode::", "::TestReconfig::")

USES_PROXY = os.environ.get("INTEROP_PROXY") == "1"
# The harness gives each server ten ports, and uses the first five.
PORTS_PER_SERVER = 10
BEHIND_PROXY = 5
# These stop the client's only server and assert a disconnect. The proxy moves the session to another one.
ASSERT_A_DISCONNECT = ("::test_request_queuing_session_recovered", "::test_request_queuing_session_expired")
proxies = {}

pytest_plugins = ["kazoo_races"]


def start_server(args):
    """Takes Java's command line: properties, a class, and the configuration file as the last argument."""
    path = args[-1]
    with open(path, "a") as file:
        file.writelines(f"{key}=127.0.0.1\n" for key in LOOPBACK_KEYS)
    if USES_PROXY:
        put_behind_proxy(path)
    properties = [word for word in args if word.startswith("-D")]
    name = os.path.basename(os.path.dirname(path))
    with open(os.path.join(os.environ["KAZOO_LOGS"], f"{name}.log"), "a") as log:
        server = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", *NODE, os.environ["KAZOO_SERVER"], "start-foreground", path],
            env={**os.environ, "SERVER_JVMFLAGS": " ".join(properties)},
            stdout=log,
            stderr=log,
        )
    await_listening(server, configured_port(path, "secureClientPort"))
    return server


def configured_port(path, key):
    with open(path) as file:
        return int(re.search(rf"^{key}=(\d+)", file.read(), re.MULTILINE)[1])


def put_behind_proxy(path):
    """Moves the server to another port. The proxy on the old one keeps running when the server stops."""
    port = configured_port(path, "clientPort")
    with open(path) as file:
        text = file.read()
    with open(path, "w") as file:
        file.write(text.replace(f"\nclientPort={port}\n", f"\nclientPort={port + BEHIND_PROXY}\n"))
    if port in proxies:
        return
    first = int(os.environ["KAZOO_PORTS"]) + BEHIND_PROXY
    count = int(os.environ["ZOOKEEPER_CLUSTER_SIZE"])
    servers = ",".join(f"127.0.0.1:{first + at * PORTS_PER_SERVER}" for at in range(count))
    program = os.path.join(os.path.dirname(os.environ["KAZOO_SERVER"]), "menagerie.js")
    with open(os.path.join(os.environ["KAZOO_LOGS"], f"proxy-{port}.log"), "a") as log:
        proxies[port] = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "node", program, "proxy", "--server", servers, "--listen", f"127.0.0.1:{port}"],
            stdout=log,
            stderr=log,
        )
    await_listening(proxies[port], port)


def await_listening(server, port):
    """Some tests allow five seconds for a restart. On a busy machine, starting the process must not count."""
    while server.poll() is None:
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.05)


def pytest_collection_modifyitems(items):
    """Keeps this shard's part of the tests that use a server."""
    tests = [item for item in items if item.cls is not None and issubclass(item.cls, KazooTestHarness)]
    if os.environ["ZOOKEEPER_CLUSTER_SIZE"] == "1":
        tests = [item for item in tests if not any(name in item.nodeid for name in NEED_AN_ENSEMBLE)]
    elif USES_PROXY:
        for item in tests:
            if item.nodeid.endswith(ASSERT_A_DISCONNECT):
                item.add_marker(pytest.mark.xfail(reason="asserts a disconnect", run=False))
    shard, count = map(int, os.environ["KAZOO_SHARD"].split("/"))
    # Consecutive tests stay together, because the harness restarts its servers when a test needs other settings.
    items[:] = [item for at, item in enumerate(tests) if at // 8 % count == shard]


def tear_down_class(cls, restart=KazooTestCase.tearDownClass):
    """Keeps the servers for the next class unless their configuration has changed. Each test has its own chroot."""
    if cls.__name__ == "TestReconfig":
        restart()


KazooTestCase.tearDownClass = classmethod(tear_down_class)
os.environ["CI"] = "true"
os.environ["ZOOKEEPER_PORT_OFFSET"] = os.environ["KAZOO_PORTS"]
os.environ["ZOOKEEPER_VERSION"] = "3.9.4"
os.environ["ZOOKEEPER_CLASSPATH"] = "none"
common.subprocess = types.SimpleNamespace(Popen=start_server)
