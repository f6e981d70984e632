"""Prints what an unchanged client may do in /kafka. The optional second argument is its digest login."""
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import ZookeeperError
from kazoo.retry import KazooRetry

auth = [("digest", login) for login in sys.argv[2:]]
zk = KazooClient(sys.argv[1], auth_data=auth, command_retry=KazooRetry(max_tries=-1))
zk.start(timeout=60)
session = zk.client_id


def attempt(what, call, *args):
    try:
        zk.retry(call, *args)
        print(what, 0)
    except ZookeeperError as error:
        print(what, error.code)


def multi():
    transaction = zk.transaction()
    transaction.set_data("/", b"x")
    transaction.set_data("/kafka", b"x")
    result = transaction.commit()[1]
    if isinstance(result, Exception):
        raise result


attempt("get", zk.get, "/kafka")
attempt("set", zk.set, "/kafka", b"x")
attempt("multi", multi)
print("same session", zk.client_id == session)
zk.stop()
