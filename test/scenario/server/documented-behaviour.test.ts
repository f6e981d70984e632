import { once } from "node:events";
import { Socket } from "node:net";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { describe, expect, it } from "vitest";
import { SessionExpiredError } from "../../../src/client/index.ts";
import { SET_IF_UNCHANGED } from "../../../src/protocol/children-scan.ts";
import {
  AtomicLong,
  LeaderLatch,
  Lock,
  LostError,
  SetPartitioner,
  TreeCache,
} from "../../../src/recipes/index.ts";
import { SocketLink } from "../../../src/transport/dialling/socket-link.ts";
import { override } from "../../support/override.ts";
import { FrozenTime } from "../../support/servers/frozen-time.ts";
import { eventually, RecipeWorld } from "../../support/servers/recipe-world.ts";

/** Guarantees that are easily broken by a badly timed expiry, close or connection loss. */
describe("client", () => {
  it("a watch that is set while the client closes ends, so that its iterator does not hang", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    const pending = zk.watch("/", { mode: "persistent" });
    const closed = zk.close();
    const watch = await pending;
    await closed;
    expect(watch.isClosed).toBe(true);
    expect(await watch[Symbol.asyncIterator]().next()).toEqual({ done: true, value: undefined });
  });

  it("a protected create that was sent but not found before the deadline has an unknown outcome", async () => {
    using time = new FrozenTime();
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    world.proxy.drop("toClient");
    const create = zk.create("/kept", { protection: "guid", deadlineMs: 300 }).catch((error) => error);
    const direct = await world.client();
    await eventually(async () => (await direct.children("/")).children.some((name) => name.endsWith("kept")));
    const lost = zk.when("suspended");
    world.proxy.refuse();
    world.proxy.cut();
    await lost;
    time.pass(300);
    expect(await create).toMatchObject({ name: "DeadlineError", outcome: "unknown" });
  });
});

describe("holds", () => {
  it('with "stop", a caller whose own call fails with a connection loss sees that the lock is not held', async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    const hold = await new Lock(zk, "/lock", { onSuspended: "stop" }).acquire();
    world.proxy.drop("toServer");
    const seen = zk.get("/lock").catch(() => hold.isHeld);
    world.proxy.cut();
    expect(await seen).toBe(false);
    expect(hold.signal.reason).toBeInstanceOf(LostError);
    world.proxy.heal();
    await hold.release();
  });

  it("a lock forgets the owners that have released it", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    const lock = new Lock(zk, "/lock");
    const owners = Array.from({ length: 3 }, () => new WeakRef({}));
    for (const owner of owners) await (await lock.acquire({ owner: owner.deref() ?? owner })).release();
    setFlagsFromString("--expose-gc");
    const collect = runInNewContext("gc") as () => void;
    await eventually(() => {
      collect();
      return owners.every((owner) => owner.deref() === undefined);
    });
    expect(lock.path).toBe("/lock");
  });

  it("a latch closes when its client closes on session expiry", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client({ afterExpiry: "end" });
    await using latch = new LeaderLatch(zk, "/election").start();
    await latch.lead();
    await world.expire(zk);
    await expect(latch.lead()).rejects.toBeInstanceOf(SessionExpiredError);
  });

  it("finished terms remove their listeners", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    let listening = 0;
    const on = zk.on.bind(zk) as (event: string, listener: unknown) => () => void;
    Object.assign(zk, {
      on: (event: string, listener: unknown) => {
        listening++;
        const off = on(event, listener);
        let isOn = true;
        return () => {
          if (isOn) listening--;
          isOn = false;
          off();
        };
      },
    });
    await using latch = new LeaderLatch(zk, "/election").start();
    await latch.lead();
    const before = listening;
    for (let i = 0; i < 5; i++) {
      const lost = zk.when("suspended");
      world.proxy.cut();
      await lost;
      await zk.when("connected");
      await latch.lead();
    }
    expect(listening).toBe(before);
  });
});

describe("values", () => {
  it("a change whose reply was lost has an unknown outcome, even if the follow-up check is cancelled", async () => {
    using time = new FrozenTime();
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    const direct = await world.client();
    const number = new AtomicLong(zk, "/number");
    await number.get();
    const set = zk[SET_IF_UNCHANGED].bind(zk);
    Object.assign(zk, {
      [SET_IF_UNCHANGED]: (...args: Parameters<typeof set>) => {
        world.proxy.drop("toClient");
        return set(...args);
      },
    });
    const change = number.increment({ deadlineMs: 300 }).catch((error) => error);
    const seen = new AtomicLong(direct, "/number");
    await eventually(async () => (await seen.get()) === 1n);
    let isLooking = false;
    const exists = zk.exists.bind(zk);
    Object.assign(zk, {
      exists: (...args: Parameters<typeof exists>) => {
        isLooking = true;
        return exists(...args);
      },
    });
    world.proxy.refuse();
    world.proxy.cut();
    await eventually(() => isLooking);
    time.pass(300);
    expect(await change).toMatchObject({ name: "DeadlineError", outcome: "unknown" });
  });
});

describe("caches", () => {
  it("the signal passed to start cancels only the start", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    const deadline = new AbortController();
    await using cache = await new TreeCache(zk, "/").start({ signal: deadline.signal });
    deadline.abort();
    await zk.create("/later");
    await eventually(() => cache.get("/later") !== undefined);
  });
});

describe("set partitioner", () => {
  it("repartitions after a connection loss while it was listing the members", async () => {
    await using world = await RecipeWorld.start();
    const zk = await world.faulty();
    const direct = await world.client();
    const options = { items: ["a", "b"], settleMs: 20, onSuspended: "stop" } as const;
    await using partitioner = new SetPartitioner(zk, "/set", options).start();
    const first = await partitioner.acquired();
    let looks = 0;
    const children = zk.children.bind(zk);
    Object.assign(zk, {
      children: (...args: Parameters<typeof children>) => {
        looks++;
        return children(...args);
      },
    });
    world.proxy.hold("toServer");
    await direct.create("/set/party/other");
    await direct.delete("/set/party/other");
    // The event makes the partitioner list the members, and the proxy holds that request.
    await eventually(() => looks > 0);
    const lost = zk.when("suspended");
    world.proxy.cut();
    await lost;
    world.proxy.heal();
    expect(first.signal.aborted).toBe(true);
    const second = await partitioner.acquired();
    expect(second.items).toEqual(["a", "b"]);
  });
});

describe("links", () => {
  it("a peer that reads nothing does not keep a closed link open", async () => {
    // It behaves like a socket whose bytes are unread.
    const socket = override(new Socket(), { destroySoon() {} });
    const link = new SocketLink({ opened() {}, received() {}, closed() {} });
    link.adopt(socket);
    link.opened();
    link.close();
    expect(socket.destroyed).toBe(false);
    await once(socket, "close");
    expect(socket.destroyed).toBe(true);
  });
});
