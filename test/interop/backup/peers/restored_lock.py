"""kazoo's side of restored-sessions.test.ts: restored_lock.py ADDRESS. It obeys one command per line of input."""
import sys

from kazoo.client import KazooClient, KazooState
from kazoo.retry import KazooRetry

zk = KazooClient(sys.argv[1], timeout=30, connection_retry=KazooRetry(max_tries=-1, max_delay=0.5))
zk.add_listener(lambda state: state == KazooState.LOST and print("expired", flush=True))
zk.start(60)
retry = KazooRetry(max_tries=-1, max_delay=0.5)
lock = None
for number, line in enumerate(sys.stdin):
    if line.strip() == "acquire":
        lock = zk.Lock("/kazoo")
        retry(lock.acquire)
        print("done", number, retry(zk.exists, f"/kazoo/{lock.node}").czxid, flush=True)
    else:
        lock.release()
        print("done", number, 0, flush=True)
