import { describe, expect, it } from "vitest";
import { Call } from "../../../../src/client/machine/call.ts";
import type { GapEvent, WatchEvent } from "../../../../src/client/types.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { OpCode } from "../../../../src/protocol/opcode.ts";
import { SetWatches, SetWatches2 } from "../../../../src/protocol/records/proto.ts";
import { MachineClient } from "../../../support/core/machine-client.ts";

describe("watches", () => {
  const watching = (zk: MachineClient, op: number, path: string, table: Call["watchTable"], err = 0) => {
    const events: (WatchEvent | GapEvent)[] = [];
    const call = new Call(op, path, { number: table === "recursive" ? 1 : 0 });
    const watcher = (event: WatchEvent | GapEvent): void => void events.push(event);
    call.watcher = watcher;
    call.watchTable = table;
    zk.step(call);
    zk.reply(call.xid, 20, err, (writer) => writer.writeRaw(new Uint8Array(80)));
    return { events, watcher, call };
  };
  const eventsOf = (zk: MachineClient): unknown[] =>
    zk.delivered.flatMap((d) => (d.kind === "event" && d.watchers.length > 0 ? [d.event] : []));

  it("re-register in requests that fit the server's limit, however long their paths are", () => {
    const zk = new MachineClient({ requestBytesMax: 4096 }).connect();
    const paths = Array.from({ length: 9 }, (_, i) => `/${i}${"ä".repeat(i % 3 === 0 ? 1900 : 400)}`);
    for (const path of paths) watching(zk, OpCode.getData, path, "data");
    zk.takeSent();
    zk.lose();
    const sent = zk.connect().takeSent();
    expect(sent.map(({ body }) => body.length + 8).filter((bytes) => bytes > 4096)).toEqual([]);
    expect(sent.flatMap(({ body }) => SetWatches.decode(body).dataWatches)).toEqual(paths);
  });

  it("that are too long to re-register in any request are rejected", () => {
    const zk = new MachineClient({ requestBytesMax: 4096 }).connect();
    const { call, events } = watching(zk, OpCode.exists, `/${"a".repeat(4070)}`, "exist");
    expect(call.error).toMatchObject({ name: "MisuseError" });
    expect(events).toEqual([]);
    expect(zk.call(OpCode.exists, `/${"a".repeat(4070)}`).error).toBeNull();
  });

  it("that are removed do not reduce the number of calls allowed", () => {
    const zk = new MachineClient({ pendingCallsMax: 2 }).connect();
    const paths = ["/a", "/b", "/c"];
    const watchers = paths.map((path) => watching(zk, OpCode.getData, path, "data").watcher);
    for (const [i, path] of paths.entries())
      zk.step({ kind: "unwatched", table: "data", path, watcher: watchers[i]! });
    const sent = zk.takeSent().filter(({ type }) => type === OpCode.removeWatches);
    expect(sent).toHaveLength(3);
    expect([zk.call(OpCode.sync, "/").error, zk.call(OpCode.sync, "/").error]).toEqual([null, null]);
    expect(zk.call(OpCode.sync, "/").error).toMatchObject({ name: "MisuseError" });
    for (const { xid } of sent) zk.reply(xid, 30, 0);
    expect(zk.call(OpCode.sync, "/").error).toMatchObject({ name: "MisuseError" });
  });

  it("re-register in the correct lists with the last zxid, and then report the gap", () => {
    const zk = new MachineClient().connect();
    watching(zk, OpCode.getData, "/data", "data");
    watching(zk, OpCode.exists, "/missing", "exist", -101);
    watching(zk, OpCode.exists, "/there", "exist");
    watching(zk, OpCode.getChildren2, "/list", "child");
    zk.takeSent();
    zk.lose();
    zk.open();
    zk.accept();
    const [plain] = zk.takeSent();
    expect(plain).toMatchObject({ type: OpCode.setWatches, xid: -8 });
    expect(SetWatches.decode(plain!.body)).toEqual({
      relativeZxid: 20,
      dataWatches: ["/data", "/there"],
      existWatches: ["/missing"],
      childWatches: ["/list"],
    });
    zk.reply(-8, 20, 0);
    watching(zk, OpCode.addWatch, "/p", "persistent");
    watching(zk, OpCode.addWatch, "/r", "recursive");
    zk.takeSent();
    zk.lose().lose();
    zk.open();
    zk.accept();
    const [both] = zk.takeSent();
    expect(both!.type).toBe(OpCode.setWatches2);
    expect(SetWatches2.decode(both!.body)).toMatchObject({
      persistentWatches: ["/p"],
      persistentRecursiveWatches: ["/r"],
    });
    expect(eventsOf(zk)).toEqual([]);
    zk.reply(-8, 21, 0);
    expect(eventsOf(zk)).toEqual([
      { type: "gap", path: "/p", afterZxid: 20, reason: "reconnected" },
      { type: "gap", path: "/r", afterZxid: 20, reason: "reconnected" },
    ]);
  });

  it("of an expired session move to the new one, with one gap that reports the expiry", () => {
    const zk = new MachineClient().connect();
    watching(zk, OpCode.addWatch, "/p", "persistent");
    zk.lose();
    zk.open();
    zk.refuse();
    zk.open();
    zk.accept({ sessionId: new Int64(4, 4) });
    zk.reply(-8, 30, 0);
    expect(eventsOf(zk)).toEqual([{ type: "gap", path: "/p", afterZxid: 20, reason: "newSession" }]);
  });

  it("deliver events to their watchers, without the chroot and with the server's zxid", () => {
    const zk = new MachineClient({ chroot: "/app" }).connect();
    watching(zk, OpCode.getData, "/app", "data");
    watching(zk, OpCode.addWatch, "/app", "recursive");
    zk.notify(3, "/app", 33);
    zk.notify(1, "/app/x/y", -1);
    zk.notify(4, "/app/x", 34);
    zk.notify(3, "/other", 35);
    expect(eventsOf(zk)).toEqual([
      { type: "dataChanged", path: "/", zxid: 33 },
      { type: "created", path: "/x/y", zxid: undefined },
    ]);
  });

  it("a persistent watch covers a one-shot on the same path, and stays on the server while the one-shot relies on it", () => {
    const zk = new MachineClient().connect();
    const persistent = watching(zk, OpCode.addWatch, "/a", "persistent");
    zk.takeSent();
    watching(zk, OpCode.getData, "/a", "data");
    expect(zk.takeSent()[0]!.body.at(-1)).toBe(0);
    zk.step({ kind: "unwatched", table: "persistent", path: "/a", watcher: persistent.watcher });
    expect(zk.takeSent()).toEqual([]);
    zk.notify(3, "/a", 40);
    expect(eventsOf(zk)).toHaveLength(1);
  });

  it("a queued one-shot is set on the server if the persistent watch has been removed meanwhile", () => {
    const zk = new MachineClient().connect();
    const persistent = watching(zk, OpCode.addWatch, "/a", "persistent");
    zk.lose();
    const call = new Call(OpCode.getData, "/a");
    call.watcher = () => {};
    call.watchTable = "data";
    zk.step(call);
    zk.step({ kind: "unwatched", table: "persistent", path: "/a", watcher: persistent.watcher });
    zk.connect();
    const read = zk.takeSent().find(({ type }) => type === OpCode.getData);
    expect(read!.body.at(-1)).toBe(1);
  });

  const requesting = (
    zk: MachineClient,
    op: number,
    path: string,
    table: Call["watchTable"],
    number = 0,
  ): Call => {
    const call = new Call(op, path, { number });
    call.watcher = () => {};
    call.watchTable = table;
    zk.step(call);
    return call;
  };
  const answering = (zk: MachineClient, call: Call, zxid: number, err = 0): void =>
    void zk.reply(call.xid, zxid, err, (writer) => writer.writeRaw(new Uint8Array(80)));

  it("a one-shot directly after an in-flight persistent watch relies on it", () => {
    const zk = new MachineClient().connect();
    const persistent = requesting(zk, OpCode.addWatch, "/a", "persistent");
    const recursive = requesting(zk, OpCode.addWatch, "/r", "recursive", 1);
    const reads = [
      requesting(zk, OpCode.getData, "/a", "data"),
      requesting(zk, OpCode.getChildren2, "/a", "child"),
      requesting(zk, OpCode.exists, "/r", "exist"),
      requesting(zk, OpCode.getChildren2, "/r", "child"),
      requesting(zk, OpCode.getData, "/b", "data"),
    ];
    expect(zk.takeSent().map(({ body }) => body.at(-1))).toEqual([0, 1, 0, 0, 0, 1, 1]);
    for (const call of [persistent, recursive, ...reads]) answering(zk, call, 20);
    expect(zk.takeSent()).toEqual([]);
    zk.notify(3, "/a", 40);
    const delivered = zk.delivered.flatMap((d) => (d.kind === "event" ? [d.watchers.length] : []));
    expect(delivered).toEqual([2]);
  });

  it("a one-shot whose persistent watch was rejected is set separately, starting from its reply", () => {
    const zk = new MachineClient().connect();
    const persistent = requesting(zk, OpCode.addWatch, "/a", "persistent");
    const read = requesting(zk, OpCode.getData, "/a", "data");
    const missing = requesting(zk, OpCode.exists, "/a", "exist");
    zk.takeSent();
    answering(zk, persistent, 20, -102);
    answering(zk, read, 21);
    answering(zk, missing, 22, -101);
    const [data, exist] = zk.takeSent();
    expect([data!.type, data!.xid, exist!.type]).toEqual([OpCode.setWatches, -8, OpCode.setWatches]);
    expect(SetWatches.decode(data!.body)).toMatchObject({ relativeZxid: 21, dataWatches: ["/a"] });
    expect(SetWatches.decode(exist!.body)).toMatchObject({ relativeZxid: 22, existWatches: ["/a"] });
    zk.reply(-8, 22, 0).reply(-8, 22, 0);
    const later = requesting(zk, OpCode.getData, "/a", "data");
    expect(zk.takeSent()[0]!.body.at(-1)).toBe(1);
    answering(zk, later, 23);
  });

  it("a removed one-shot is no longer called, and removing the last one removes the server's watch", () => {
    const zk = new MachineClient().connect();
    const unwatch = (watcher: unknown, path = "/a"): void => {
      for (const table of ["data", "exist", "child"] as const)
        zk.step({ kind: "unwatched", table, path, watcher: watcher as () => void });
    };
    const one = watching(zk, OpCode.getData, "/a", "data");
    const two = watching(zk, OpCode.exists, "/a", "exist", -101);
    const list = watching(zk, OpCode.getChildren2, "/a", "child");
    zk.takeSent();
    unwatch(one.watcher);
    expect(zk.takeSent()).toEqual([]);
    unwatch(two.watcher);
    unwatch(list.watcher);
    const sent = zk.takeSent();
    expect(sent.map(({ type, body }) => [type, body.at(-1)])).toEqual([
      [OpCode.removeWatches, 2],
      [OpCode.removeWatches, 1],
    ]);
    // The event may already have been in flight.
    zk.notify(3, "/a", 40);
    for (const { xid } of sent) zk.reply(xid, 41, -121);
    unwatch(one.watcher);
    expect(eventsOf(zk)).toEqual([]);
    expect(zk.takeSent()).toEqual([]);
    expect(zk.machine.state).toBe("connected");
  });

  it("removing a one-shot does not remove the watch of an in-flight read", () => {
    const zk = new MachineClient().connect();
    const { watcher } = watching(zk, OpCode.getData, "/a", "data");
    const other = requesting(zk, OpCode.getData, "/a", "data");
    const same = new Call(OpCode.getData, "/a");
    same.watcher = watcher;
    same.watchTable = "data";
    zk.step(same).takeSent();
    zk.step({ kind: "unwatched", table: "data", path: "/a", watcher });
    expect(zk.takeSent()).toEqual([]);
    answering(zk, other, 20);
    answering(zk, same, 20);
    zk.notify(3, "/a", 40);
    expect(zk.delivered.flatMap((d) => (d.kind === "event" ? [d.watchers] : []))).toEqual([[other.watcher]]);
  });

  it("removing the last persistent watcher removes the server's watch, with the matching type", () => {
    const zk = new MachineClient().connect();
    const first = watching(zk, OpCode.addWatch, "/a", "persistent");
    const second = watching(zk, OpCode.addWatch, "/a", "recursive");
    zk.takeSent();
    zk.step({ kind: "unwatched", table: "persistent", path: "/a", watcher: first.watcher });
    zk.step({ kind: "unwatched", table: "recursive", path: "/a", watcher: second.watcher });
    expect(zk.takeSent().map(({ type, body }) => [type, body.at(-1)])).toEqual([
      [OpCode.removeWatches, 4],
      [OpCode.removeWatches, 3],
    ]);
  });
});
