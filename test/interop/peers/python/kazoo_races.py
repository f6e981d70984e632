"""A pytest plugin that removes the races from kazoo's own tests, without changing their assertions.

Each function enforces an order that the named tests leave to a sleep or to the scheduler. It runs after their `setUp`.
pytest's timeout ends a wait that hangs.
"""

import socket
import threading
import time

import kazoo.client
import pytest
from kazoo.client import KazooClient
from kazoo.protocol.connection import ConnectionHandler
from kazoo.protocol.states import Callback
from kazoo.recipe.lock import Lock, Semaphore
from kazoo.recipe.queue import LockingQueue
from kazoo.recipe.watchers import PatientChildrenWatch

ORDERINGS = {}

# The tests allow a few seconds for a reconnection, but by default the delay between attempts doubles up to an hour.
kazoo.client._RETRY_COMPAT_DEFAULTS["retry_max_delay"] = 0.5


def ordering(*names):
    """Registers a function for the tests with these names, in every class."""

    def register(function):
        ORDERINGS.update(dict.fromkeys(names, function))
        return function

    return register


class Hooks:
    """Adds steps to functions until the test ends. A step gets the function's positional arguments."""

    def __init__(self, monkeypatch):
        self.replace = monkeypatch.setattr

    def before(self, owner, name, step):
        function = getattr(owner, name)

        def hooked(*args, **options):
            step(*args)
            return function(*args, **options)

        self.replace(owner, name, hooked)

    def after(self, owner, name, step):
        function = getattr(owner, name)

        def hooked(*args, **options):
            result = function(*args, **options)
            step(*args)
            return result

        self.replace(owner, name, hooked)


@pytest.fixture(autouse=True)
def apply_ordering(request, monkeypatch):
    order = ORDERINGS.get(request.node.name)
    if order is not None:
        hooks = Hooks(monkeypatch)
        hooks.after(request.instance, "setUp", lambda: order(request.instance, hooks))


def until(condition, sleep=time.sleep):
    while not condition():
        sleep(0.01)


@ordering("test_invalid_sasl_auth", "test_invalid_gssapi_auth")
def authenticate_after_first_request(test, hooks):
    """kazoo reports a connection before it authenticates. `start()` raises AuthFailedError only from its first request,
    and reports a timeout instead if the server's rejection arrives before it has made the request.
    """
    requested = threading.Event()

    def signal(client, *_):
        if client._connection.sasl_options is not None:
            requested.set()

    hooks.after(KazooClient, "_call", signal)
    hooks.before(ConnectionHandler, "_authenticate_with_sasl", lambda *_: requested.wait())


@ordering("test_connect_auth", "test_connect_sasl_auth", "test_connect_gssapi_auth", "test_lock_ephemeral")
def sync_before_reading(test, hooks):
    """The client reads what another has written, and its server may be behind."""
    hooks.before(test.client, "get", lambda *_: test.client.sync("/"))


@ordering(
    "test_exists_watch",
    "test_exists_watcher_exception",
    "test_child_watcher_remove_session_watcher",
    "test_no_such_node_for_children_watch",
    "test_watch",
)
def finish_watchers_after_each_write(test, hooks):
    """The tests give a watcher one second, or continue before it has returned. Its event precedes the write's reply."""
    handler = test.client.handler

    def finish_watchers(*_):
        done = handler.event_object()
        handler.dispatch_callback(Callback("watch", done.set, ()))
        done.wait()

    for write in ("create", "delete"):
        hooks.after(test.client, write, finish_watchers)


@ordering("test_connection_dropped")
def drop_before_the_reply(test, hooks):
    """The write must still be pending when the connection drops, so that connection reads nothing after it."""
    connection = test.client._connection
    doomed, read = connection._socket, connection._read_socket

    def read_unless_doomed(timeout):
        return None if connection._socket is doomed else read(timeout)

    hooks.before(test.client, "set_async", lambda *_: hooks.replace(connection, "_read_socket", read_unless_doomed))


@ordering("test_xids_mismatch")
def join_the_connection_thread(test, hooks):
    """The test sleeps 0.2 s for the thread to end."""
    hooks.replace(test.client.handler, "sleep_func", lambda _: test.connection_routine.join())


def is_serving(server):
    try:
        with socket.create_connection((server.host, server.client_port)) as probe:
            probe.sendall(b"isro")
            return probe.recv(2) == b"rw"
    except ConnectionError:
        return False


@ordering("test_request_queuing_session_recovered", "test_request_queuing_session_expired")
def restart_until_serving(test, hooks):
    """The tests allow five seconds for the server to rejoin its ensemble, and the session ten for the whole restart."""
    server = test.cluster[0]
    hooks.before(KazooClient, "start", lambda client: setattr(client, "_session_timeout", 40_000))
    hooks.after(server, "run", lambda: until(lambda: is_serving(server)))


@ordering("test_update_host_list")
def wait_for_the_election(test, hooks):
    """The test stops a server, which may be the leader, and sleeps five seconds for its client to reach another."""
    others = list(test.cluster)[1:]
    hooks.after(test.cluster[0], "stop", lambda: until(lambda: all(map(is_serving, others))))


@ordering("test_concurrent_execution")
def wait_for_a_slow_put(test, hooks):
    """The consumers wait only 0.1 s for the item, and the test only 0.2 s for each of them."""
    handler = test.client.handler
    spawn, get, consumers = handler.spawn, LockingQueue.get, []

    def join_consumers(*_):
        for consumer in consumers:
            consumer.join()

    hooks.replace(handler, "spawn", lambda *args: consumers.append(spawn(*args)))
    hooks.replace(LockingQueue, "get", lambda queue, _: get(queue, 3))
    hooks.after(LockingQueue, "put", join_consumers)


@ordering("test_watch_iterations")
def settle_after_the_writes(test, hooks):
    """Both writes must complete before the watch has seen no change for 0.5 s."""
    written = threading.Event()
    hooks.before(test.client.handler, "sleep_func", lambda _: written.wait())
    hooks.after(PatientChildrenWatch, "start", lambda watch: hooks.before(watch.asy, "get", written.set))


@ordering("test_party_of_two", "test_party_expansion", "test_more_members_than_set_items", "test_connection_loss")
def partition_after_all_have_joined(test, hooks):
    """The members must join within 0.2 s of each other, and notice a change of the party within 0.1 s."""
    private = "_KazooPartitionerTests__"
    members = getattr(test, private + "partitioners")
    joined = threading.Event()
    hooks.before(test.client.handler, "sleep_func", lambda _: joined.wait())
    hooks.before(test, private + "wait_for_acquire", joined.set)
    hooks.replace(test, private + "wait", lambda: until(lambda: not any(member.acquired for member in members)))


@ordering("test_lock", "test_rw_lock")
def release_after_the_test_has_looked(test, hooks):
    """The test waits until no contender is active, and hangs if the next one becomes active before it wakes up."""
    active, seen_idle = None, threading.Event()

    def is_test_thread():
        return threading.current_thread() is threading.main_thread()

    def get_active(_):
        if active is None and is_test_thread():
            seen_idle.set()
        return active

    def set_active(_, name):
        nonlocal active
        active = name
        seen_idle.clear()

    hooks.replace(type(test), "active_thread", property(get_active, set_active), raising=False)
    hooks.before(Lock, "release", lambda _: is_test_thread() or seen_idle.wait())


@ordering("test_lock_many_threads")
def keep_the_barrier_open(test, hooks):
    """A thread that leaves the barrier closes it again, and one that has not passed it yet then waits forever."""
    hooks.replace("kazoo.tests.test_lock.SleepBarrier.__exit__", lambda *_: None)


@ordering("test_semaphore_cancel")
def cancel_after_acquire_has_begun(test, hooks):
    """`acquire` forgets an earlier cancellation."""
    sleep = test.client.handler.sleep_func
    hooks.before(Semaphore, "cancel", lambda semaphore: until(lambda: semaphore.assured_path, sleep))
