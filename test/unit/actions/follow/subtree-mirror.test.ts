import { EventEmitter, getEventListeners } from "node:events";
import { afterEach, describe, expect, test, vi } from "vitest";
import { ChangeWatch } from "../../../../src/actions/follow/change-watch.ts";
import { SubtreeMirror } from "../../../../src/actions/follow/subtree-mirror.ts";
import { performance } from "../../../../src/base/real-time.ts";
import { OPEN_ACL } from "../../../../src/client/index.ts";
import { replacePauses } from "../../../support/cli/directories.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { keeperError } from "../../../support/clients/replies.ts";

afterEach(() => void vi.restoreAllMocks());

const NONODE = keeperError("NONODE");
type Stored = { data: Buffer; stat: Record<string, number> };

/** A refreshed mirror of a flat tree in memory. Each reading of the clock advances it by `stepMs`. */
async function start(stepMs = 0) {
  let [nowMs, zxid] = [0, 0];
  vi.spyOn(performance, "now").mockImplementation(() => (nowMs += stepMs));
  const tree = new Map<string, Stored>();
  const events = new EventEmitter();
  const script: [call: string, action: () => unknown][] = [];
  /** Makes one txn, in which null deletes a znode. */
  function commit(changes: Record<string, string | null>, isSilent = false): void {
    zxid++;
    for (const [path, data] of Object.entries(changes)) {
      const children = path === "/" ? 2 : 0;
      const stat = {
        czxid: zxid,
        aversion: 0,
        cversion: children,
        numChildren: children,
        dataLength: 1,
        ...tree.get(path)?.stat,
        mzxid: zxid,
      };
      if (data === null) tree.delete(path);
      else tree.set(path, { data: Buffer.from(data), stat });
      if (!isSilent) events.emit("change", { type: data === null ? "deleted" : "dataChanged", path, zxid });
    }
  }
  const begin = (call: string) => script[0]?.[0] === call && script.shift()![1]();
  const read = (method: string) => async (path: string) => {
    begin(`${method} ${path}`);
    if (!tree.has(path)) throw NONODE;
    const { data, stat } = tree.get(path)!;
    return {
      data,
      stat: { ...stat },
      acl: OPEN_ACL,
      children: [...tree.keys()].flatMap((each) => each.slice(1) || []),
    };
  };
  const client = idleClient({
    on: events.on.bind(events),
    watch: async () => ({ on: (listener: () => void) => events.on("change", listener) }),
    sync: async () => begin("sync"),
    get: read("get"),
    getAcl: read("getAcl"),
    childrenPage: read("children"),
    exists: async (path: string) => (await read("exists")(path)).stat,
    async multiRead(reads) {
      begin("multiRead");
      return reads.map(({ path }) =>
        tree.has(path) ? { isOk: true, ...tree.get(path) } : { error: NONODE },
      );
    },
  });
  const watch = new ChangeWatch(client, "/", "persistent-recursive");
  const mirror = new SubtreeMirror(client, "/", watch);
  /** Runs each action just before its call, and resolves with the mirrored values. */
  async function refresh(...steps: typeof script): Promise<string> {
    script.push(...steps);
    await mirror.refresh();
    expect(script).toEqual([]);
    return [...mirror.znodes]
      .map(([path, { data }]) => path + Buffer.from(data!).toString())
      .sort()
      .join(" ");
  }
  commit({ "/": "", "/a": "0", "/b": "0" });
  await watch.start();
  await refresh();
  return { tree, watch, mirror, commit, refresh, reconnect: () => events.emit("state") };
}

describe.each([
  ["fast", 0],
  ["slow", 600],
])("a %s refresh", (_, stepMs) => {
  test("shows the whole of a txn that overtakes its second scan", async () => {
    const { refresh, commit, reconnect } = await start(stepMs);
    expect(await refresh(["get /", reconnect], ["exists /b", () => commit({ "/a": "1", "/b": "1" })])).toBe(
      "/ /a1 /b1",
    );
  });

  test("shows the whole of a txn that replaces a znode before its ACL is read", async () => {
    const { refresh, commit } = await start(stepMs);
    const replace = () => {
      commit({ "/c": null });
      commit({ "/a": "2", "/c": "2" });
    };
    expect(await refresh(["get /", () => commit({ "/a": "1", "/c": "1" })], ["getAcl /c", replace])).toBe(
      "/ /a2 /b0 /c2",
    );
  });

  test("shows no remnant of a subtree that is deleted during it", async () => {
    const { refresh, commit } = await start(stepMs);
    const remove = () => {
      for (const path of ["/a", "/b", "/"]) commit({ [path]: null });
    };
    expect(await refresh(["get /", () => commit({ "/a": "1" })], ["multiRead", remove])).toBe("");
  });

  test("shows the whole of a txn whose events were lost during its last read", async () => {
    const { refresh, commit, reconnect } = await start(stepMs);
    const miss = () => {
      commit({ "/a": "2", "/b": "2" }, true);
      reconnect();
    };
    expect(await refresh(["get /", () => commit({ "/a": "1" })], ["multiRead", miss])).toBe("/ /a2 /b2");
  });
});

test("a refresh that does not settle fails, and the next one recovers", async () => {
  const { refresh, commit } = await start(10_001);
  await expect(refresh(["get /", () => commit({ "/a": "1" })])).rejects.toMatchObject({ code: "CONFLICT" });
  expect(await refresh()).toBe("/ /a1 /b0");
});

test("after a reconnection the txns are unknown, and the server catches up before the scan", async () => {
  const { refresh, commit, reconnect, mirror } = await start();
  reconnect();
  expect(mirror.txns.since(mirror.readEvents)).toBeUndefined();
  expect(await refresh(["sync", () => commit({ "/a": "1" }, true)])).toBe("/ /a1 /b0");
});

test.each(["czxid", "mzxid", "mtime", "aversion"])(
  "a scan reads a restored znode whose Stat differs only in %s",
  async (field) => {
    const { refresh, reconnect, tree } = await start();
    tree.set("/a", { data: Buffer.from("1"), stat: { ...tree.get("/a")!.stat, [field]: 9 } });
    reconnect();
    expect(await refresh()).toBe("/ /a1 /b0");
  },
);

test("a new ACL of the root reveals the changes that had no events", async () => {
  const { refresh, commit, tree } = await start();
  commit({ "/a": "1" }, true);
  tree.get("/")!.stat.aversion = 2;
  expect(await refresh()).toBe("/ /a1 /b0");
});

test("a long burst is cut off after two seconds", async () => {
  const { watch, commit } = await start(100);
  replacePauses(() => watch.events < 99 && commit({ "/a": "1" }));
  await watch.endOfBurst(new AbortController().signal);
  expect(watch.events).toBe(19);
});

test.each([
  [Infinity, 500],
  [200, 200],
  [-1, 0],
])("a wait for work that is due at %d takes %i ms, and leaves no listener", async (dueAtMs, ms) => {
  const { watch } = await start();
  const [{ signal }, pauses] = [new AbortController(), vi.fn()];
  replacePauses(pauses);
  watch.dueAtMs = dueAtMs;
  await watch.nextEvent(500, signal);
  expect([pauses.mock.calls, getEventListeners(signal, "abort")]).toEqual([[[ms]], []]);
});
