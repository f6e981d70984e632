import { describe, expect, test } from "vitest";
import { Call } from "../../../../src/client/machine/call.ts";
import type { WatchTableName } from "../../../../src/client/machine/watch-registry.ts";
import { ErrorCode } from "../../../../src/protocol/error-code.ts";
import { OpCode, Xid } from "../../../../src/protocol/opcode.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

const OPS = {
  data: OpCode.getData,
  exist: OpCode.exists,
  child: OpCode.getChildren2,
  persistent: OpCode.addWatch,
  recursive: OpCode.addWatch,
};
const TABLES = Object.keys(OPS) as WatchTableName[];

function request(zk: MachineClient, table: WatchTableName, path = "/app/a", watcher = () => {}) {
  const call = new Call(OPS[table], path, { number: Number(table === "recursive") });
  call.watch(watcher, table);
  zk.step(call);
  const watch = {
    call,
    reply(err: number = table === "exist" ? ErrorCode.NONODE : 0) {
      zk.reply(call.xid, 20, err, (writer) => writer.writeRaw(new Uint8Array(80)));
      return watch;
    },
    remove: () => zk.step({ kind: "unwatched", table, path, watcher }),
  };
  return watch;
}

const hasRemoved = (zk: MachineClient) => zk.takeSent().some(({ type }) => type === OpCode.removeWatches);
const eventsOf = (zk: MachineClient) =>
  zk.delivered.flatMap((each) => (each.kind === "event" ? [each.event] : []));

describe.each([
  ["data", ["child"], ["child"], [1, 2, 3]],
  ["exist", ["child"], ["child"], [1, 2, 3]],
  ["child", ["data", "exist"], ["data", "exist"], [2, 4]],
  ["persistent", ["recursive"], [], [1, 2, 3, 4]],
  ["recursive", ["persistent"], [], [1, 2, 3]],
] as const)("a %s watch", (table, besideSet, besidePending, eventTypes) => {
  test.each(["set", "pending"])("stays on the server if another watch that is %s may need it", (state) => {
    const independent = TABLES.filter((other) => {
      const zk = new MachineClient().connect();
      const [first, second] = [request(zk, table).reply(), request(zk, other)];
      if (state === "set") second.reply();
      return hasRemoved(first.remove());
    });
    expect(independent).toEqual(state === "set" ? besideSet : besidePending);
  });

  test("gets its own types of events", () => {
    const fired = [1, 2, 3, 4].filter((type) => {
      const zk = new MachineClient().connect();
      request(zk, table).reply();
      return eventsOf(zk.notify(type, "/app/a")).length > 0;
    });
    expect(fired).toEqual(eventTypes);
  });

  test.each(["moving", "lost", "closing"])(
    "is removed from a %s connection only if that continues",
    (state) => {
      const zk = new MachineClient().connect();
      const watch = request(zk, table).reply();
      if (state === "moving") zk.step({ kind: "moving", link: zk.link, isMoving: true });
      else if (state === "lost") zk.lose();
      else zk.step({ kind: "close", keepsSession: false });
      expect(hasRemoved(watch.remove())).toBe(state === "moving");
    },
  );

  test.each([true, false])("whose call was aborted is removed if the server has set it: %s", (isSet) => {
    const zk = new MachineClient().connect();
    const { call, reply } = request(zk, table);
    zk.step({ kind: "withdrawn", call, reason: "" });
    reply(isSet ? undefined : ErrorCode.NOAUTH);
    expect(hasRemoved(zk)).toBe(isSet);
  });
});

describe.each(["persistent", "recursive"] as const)("a %s watch", (table) => {
  test("serves reads while any request for it is pending, and not after a loss", () => {
    const zk = new MachineClient().connect();
    const first = request(zk, table);
    request(zk, table);
    first.reply(ErrorCode.NOAUTH);
    expect(request(zk, "data").call.number).toBe(0);
    expect(request(zk.lose().connect(), "data").call.number).toBe(1);
  });

  test("reports the gap of its own outage, relative to the chroot", () => {
    const zk = new MachineClient({ chroot: "/app" }).connect().lose().connect();
    request(zk, table).reply();
    zk.lose().connect().reply(Xid.setWatches, 30, 0);
    expect(eventsOf(zk)).toEqual([{ type: "gap", path: "/a", reason: "reconnected", afterZxid: 20 }]);
  });

  test("survives the removal of a predecessor with the same listener", () => {
    const [zk, listener] = [new MachineClient().connect(), () => {}];
    const [first, second] = [request(zk, table, "/a", listener).reply(), request(zk, table, "/a", listener)];
    first.remove();
    second.reply();
    expect(eventsOf(zk.notify(3, "/a"))).toHaveLength(1);
  });
});

test("the requests that restore many short paths fit the limit with their headers", () => {
  const zk = new MachineClient({ requestBytesMax: 100 }).connect();
  for (let at = 0; at < 40; at++) request(zk, "persistent", `/${at}`).reply();
  expect(
    Math.max(
      ...zk
        .lose()
        .connect()
        .takeFrames()
        .map(({ length }) => length),
    ),
  ).toBeLessThanOrEqual(100);
});

test("a read that has not been sent yet keeps no watch on the server", () => {
  const zk = new MachineClient().connect();
  const first = request(zk, "persistent").reply();
  request(zk.step({ kind: "moving", link: zk.link, isMoving: true }), "data");
  expect(hasRemoved(first.remove())).toBe(true);
});
