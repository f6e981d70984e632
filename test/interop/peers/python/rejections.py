"""Sends writes that are too large for a request or for the tree, with a policy that retries forever."""
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ZookeeperError
from kazoo.retry import KazooRetry

zk = KazooClient(sys.argv[1], command_retry=KazooRetry(max_tries=-1))
zk.start()


def attempt(what, call, *args):
    try:
        zk.retry(call, *args)
        print(what, 0)
    except ZookeeperError as error:
        print(what, error.code)


def multi(data):
    transaction = zk.transaction()
    transaction.create("/large", data)
    for result in transaction.commit():
        if isinstance(result, Exception):
            raise result


for size in (3_000_000, 500_000):
    attempt("create", zk.create, "/large", bytes(size))
    attempt("multi", multi, bytes(size))
attempt("small", zk.set, "/", b"x")
zk.stop()
