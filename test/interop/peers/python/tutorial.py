"""kazoo against a ZooKeeper server: prints what it sees, one fact per line, without numbers of this run.

usage: tutorial.py HOST:PORT. A line "@restart" on stdout asks the caller to restart the server and to answer with a
line on stdin.
"""

import os
import signal
import subprocess
import sys
import threading

from kazoo.client import KazooClient, KazooState
from kazoo.exceptions import (
    BadVersionError,
    InvalidACLError,
    NoAuthError,
    NoChildrenForEphemeralsError,
    NodeExistsError,
    NoNodeError,
    NotEmptyError,
    RolledBackError,
)
from kazoo.recipe.watchers import ChildrenWatch, DataWatch
from kazoo.security import ACL, Id, make_acl, make_digest_acl

ADDRESS = sys.argv[1]
TIMEOUT_S = 30


def report(*values):
    print(*values, flush=True)


def client(**options):
    # Without a limit, the delay between attempts can outgrow the session timeout during a slow restart.
    retry = {"max_tries": -1, "max_delay": 1}
    zk = KazooClient(hosts=ADDRESS, timeout=options.pop("timeout", 10), connection_retry=retry, **options)
    zk.start(timeout=TIMEOUT_S)
    return zk


def error_of(call, *args, **options):
    try:
        return repr(call(*args, **options))
    except Exception as error:  # the class is the fact
        return type(error).__name__


def stat_of(stat):
    return f"v{stat.version} c{stat.cversion} a{stat.aversion} len{stat.dataLength} kids{stat.numChildren} ephemeral={stat.ephemeralOwner != 0}"


def basics(zk):
    report("create", zk.create("/app", b"hello"))
    report("create makepath", zk.create("/app/a/b/c", b"deep", makepath=True))
    report("create sequence", zk.create("/app/seq-", b"", sequence=True))
    report("create ephemeral sequence", zk.create("/app/es-", b"", ephemeral=True, sequence=True))
    path, stat = zk.create("/app/with-stat", b"12345", include_data=True)
    report("create2", path, stat_of(stat))
    report("exists again", error_of(zk.create, "/app"))
    report("no parent", error_of(zk.create, "/none/x"))
    zk.create("/app/eph", b"", ephemeral=True)
    report("below ephemeral", error_of(zk.create, "/app/eph/x"))
    data, stat = zk.get("/app")
    report("get", data, stat_of(stat))
    report("get missing", error_of(zk.get, "/none"))
    report("set", stat_of(zk.set("/app", b"v1")))
    report("set v1", stat_of(zk.set("/app", b"v2", version=1)))
    report("set wrong version", error_of(zk.set, "/app", b"v3", version=1))
    report("exists", stat_of(zk.exists("/app")), zk.exists("/none"))
    report("children", sorted(zk.get_children("/app")))
    children, stat = zk.get_children("/app", include_data=True)
    report("children2", len(children), stat_of(stat))
    report("sync", zk.sync("/app"))
    report("delete not empty", error_of(zk.delete, "/app"))
    report("delete wrong version", error_of(zk.delete, "/app/with-stat", version=7))
    zk.delete("/app/with-stat", version=0)
    report("delete missing", error_of(zk.delete, "/app/with-stat"))
    zk.ensure_path("/app/x/y/z")
    zk.delete("/app/x", recursive=True)
    report("deleted recursively", zk.exists("/app/x"))
    unicode_path = "/app/čšž"
    zk.create(unicode_path, "ž".encode())
    report("unicode", zk.get(unicode_path)[0].decode(), unicode_path.split("/")[-1] in zk.get_children("/app"))


def watches(zk, other):
    seen = []
    arrived = threading.Condition()

    def watcher(event):
        with arrived:
            seen.append((event.type, event.path))
            arrived.notify_all()

    def wait_for(count):
        with arrived:
            if not arrived.wait_for(lambda: len(seen) >= count, TIMEOUT_S):
                raise SystemExit(f"only {seen} of {count} events came")

    zk.exists("/w", watch=watcher)
    other.create("/w", b"0")
    wait_for(1)
    zk.get("/w", watch=watcher)
    other.set("/w", b"1")
    wait_for(2)
    zk.get_children("/w", watch=watcher)
    other.create("/w/c")
    wait_for(3)
    zk.get_children("/w", watch=watcher)
    other.delete("/w/c")
    wait_for(4)
    zk.get("/w", watch=watcher)
    other.delete("/w")
    wait_for(5)
    report("events", seen)
    values = []
    done = threading.Event()

    @DataWatch(zk, "/dw")
    def on_data(data, stat):
        values.append(data)
        if data == b"last":
            done.set()

    sets = []
    enough = threading.Event()
    other.ensure_path("/cw")

    @ChildrenWatch(zk, "/cw")
    def on_children(children):
        sets.append(sorted(children))
        if children == ["done"]:
            enough.set()

    other.create("/dw", b"first")
    other.set("/dw", b"last")
    other.create("/cw/done")
    if not (done.wait(TIMEOUT_S) and enough.wait(TIMEOUT_S)):
        raise SystemExit("the standing watches did not see the end")
    report("DataWatch", values[0], values[-1], "ChildrenWatch", sets[0], sets[-1])


def transactions(zk):
    t = zk.transaction()
    t.create("/tx", b"1")
    t.set_data("/tx", b"2")
    t.check("/tx", 1)
    t.create("/tx/s-", sequence=True)
    t.delete("/tx/s-0000000000")
    results = t.commit()
    report("transaction", [r if isinstance(r, (str, bool)) else stat_of(r) for r in results])
    t = zk.transaction()
    t.create("/tx/a")
    t.check("/tx", 99)
    t.delete("/tx")
    results = t.commit()
    report("rolled back", [type(r).__name__ for r in results], zk.exists("/tx/a"))
    report("classes", isinstance(results[0], RolledBackError), isinstance(results[1], BadVersionError))


def acls(zk, other):
    zk.add_auth("digest", "ann:pw")
    zk.create("/secret", b"s", acl=[make_digest_acl("ann", "pw", all=True), make_acl("world", "anyone", read=False)])
    report("acl own", zk.get("/secret")[0])
    report("acl other", error_of(other.get, "/secret"), error_of(other.set, "/secret", b""))
    own, stat = zk.get_acls("/secret")
    report("get_acls", [(a.perms, a.id.scheme, a.id.id) for a in own], stat_of(stat))
    report("bad acl", error_of(zk.create, "/bad", b"", acl=[ACL(31, Id("nope", "x"))]))
    zk.set_acls("/secret", [make_acl("world", "anyone", all=True)])
    report("set_acls", other.get("/secret")[0])
    report("exceptions", [e.__name__ for e in (NoAuthError, InvalidACLError, NodeExistsError, NoNodeError, NotEmptyError, NoChildrenForEphemeralsError)])


def recipes(zk, other):
    order = []
    lock = zk.Lock("/lock", "first")
    waiting = other.Lock("/lock", "second")
    lock.acquire()
    order.append("first has it")

    def contend():
        with waiting:
            order.append("second has it")

    thread = threading.Thread(target=contend)
    thread.start()
    while len(lock.contenders()) < 2:
        pass
    report("contenders", lock.contenders())
    order.append("first lets go")
    lock.release()
    thread.join(TIMEOUT_S)
    report("lock", order)
    counter = zk.Counter("/counter")
    counter += 5
    counter -= 2
    report("counter", counter.value)
    queue = zk.LockingQueue("/queue")
    queue.put_all([b"1", b"2"])
    first = queue.get(TIMEOUT_S)
    queue.consume()
    report("queue", first, len(queue))
    election = zk.Election("/election", "me")
    election.run(lambda: report("elected", election.contenders()))
    barrier = zk.DoubleBarrier("/double", 2)
    peer = threading.Thread(target=lambda: (other.DoubleBarrier("/double", 2).enter(),))
    peer.start()
    barrier.enter()
    peer.join(TIMEOUT_S)
    report("barrier entered", len(zk.get_children("/double")) > 1)
    party = zk.Party("/party", "me")
    party.join()
    report("party", len(party))
    semaphore = zk.Semaphore("/semaphore", max_leases=2)
    with semaphore:
        report("semaphore", len(semaphore.lease_holders()))


def expiry(zk):
    """A client that is killed: its ephemerals go when its session expires, not before."""
    code = (
        "import sys\n"
        "from kazoo.client import KazooClient\n"
        f"zk = KazooClient(hosts={ADDRESS!r}, timeout=4)\n"
        "zk.start()\n"
        "zk.create('/dying', b'', ephemeral=True)\n"
        "print('made', flush=True)\n"
        "sys.stdin.read()\n"
    )
    child = subprocess.Popen([sys.executable, "-c", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    child.stdout.readline()
    gone = threading.Event()
    stat = zk.exists("/dying", watch=lambda event: gone.set())
    os.kill(child.pid, signal.SIGKILL)
    child.wait()
    report("right after the kill", stat is not None and not gone.is_set())
    report("gone after expiry", gone.wait(TIMEOUT_S), zk.exists("/dying"))


def restart(zk):
    states = []
    back = threading.Event()

    def listener(state):
        states.append(state)
        if state == KazooState.CONNECTED:
            back.set()
        return False

    zk.add_listener(listener)
    session = zk.client_id[0]
    zk.create("/kept", b"kept")
    zk.create("/kept-eph", b"", ephemeral=True)
    report("@restart")
    sys.stdin.readline()
    if not back.wait(TIMEOUT_S):
        raise SystemExit("no reconnection after the restart")
    report("states", states, "same session", zk.client_id[0] == session)
    retry = zk.retry
    report("data after restart", retry(zk.get, "/kept")[0], retry(zk.exists, "/kept-eph") is not None)
    report("deep data", retry(zk.get, "/app/a/b/c")[0], retry(zk.get, "/counter")[0])


def main():
    zk = client()
    other = client()
    report("connected", zk.connected, zk.client_state)
    basics(zk)
    watches(zk, other)
    transactions(zk)
    acls(zk, other)
    recipes(zk, other)
    expiry(zk)
    other.stop()
    report("ephemeral before close", zk.exists("/app/eph") is not None)
    restart(zk)
    zk.stop()
    late = client()
    report("ephemerals after close", late.exists("/app/eph"), late.exists("/kept-eph"))
    report("server version", late.server_version()[0] >= 3)
    late.stop()
    report("done")


main()
