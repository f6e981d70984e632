import { expect, test, vi } from "vitest";
import { ConnectionError, DeadlineError } from "../../../../src/client/errors.ts";
import { loadChildren } from "../../../../src/recipes/caches/cache-reads.ts";
import { QueueReads } from "../../../../src/recipes/queues/queue-reads.ts";
import { inTurn } from "../../../../src/recipes/shared/conflicts.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { pendingCleanups, recordCleanup } from "../../../../src/recipes/shared/pending-cleanups.ts";
import { retryWrite } from "../../../../src/recipes/shared/writes.ts";
import { ensureContainer } from "../../../../src/recipes/shared/znode-calls.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { znodeAt } from "../../../support/clients/replies.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../support/held-calls.ts";

const UNLIMITED = new Deadline("the test");
const UNIMPLEMENTED = { code: "UNIMPLEMENTED", codeNumber: -6 };

test("a write's unknown outcome outlasts later attempts that had no effect", async () => {
  const errors = [
    new ConnectionError("lost", "", { outcome: "unknown" }),
    new ConnectionError("lost", ""),
    new DeadlineError("", "not-applied"),
  ];
  const attempt = vi.fn(() => Promise.reject(errors.shift()));
  await expect(retryWrite(idleClient(), UNLIMITED, attempt)).rejects.toMatchObject({ outcome: "unknown" });
  expect(attempt.mock.calls).toEqual([[false], [true], [true]]);
});

test("a call that arrives after the first has failed still waits for the second", async () => {
  const [client, calls] = [idleClient(), new HeldCalls()];
  const call = () => hasSettled(inTurn(client, "/a", UNLIMITED, calls.call));
  await Promise.all([call(), call()]);
  await calls.reject(0, new Error("failed"));
  await call();
  expect(calls.count).toBe(2);
  await calls.resolve(1);
  expect(calls.count).toBe(3);
});

test.each([0, 1])("a repeated call waits for all cleanups, although cleanup %i ends", async (first) => {
  const [client, cleanups] = [idleClient(), new HeldCalls()];
  for (const ended of [cleanups.call(), cleanups.call()])
    recordCleanup(client, "/a/b", { attempted: ended, ended });
  const pending = pendingCleanups(client, "/a")!;
  await cleanups.resolve(first);
  expect(await hasSettled(pending)).toBe(false);
});

test.each(["a", "b", "c"])(
  "a cache gets every page of children although the listing and the read of %s are lost",
  async (lost) => {
    const losses = new Set([lost, `/p/${lost}`]);
    const client = idleClient({
      async *childrenPages(_: string, { cursor = "" } = {}) {
        for (const name of "abc") {
          if (losses.delete(name)) throw new ConnectionError("lost", "");
          if (name > cursor) yield { children: [name], cursor: name };
        }
      },
      async getMany(paths: readonly string[]) {
        await nextTurn();
        if (losses.delete(paths[0]!)) throw new ConnectionError("lost", "");
        return paths.map(() => ({ isOk: true }));
      },
    });
    const loaded: string[] = [];
    const parent = znodeAt("/p", { numChildren: 30_000 });
    await loadChildren(
      client,
      parent,
      async (nodes) => void loaded.push(...nodes.map(({ path }) => path)),
      () => {},
      UNLIMITED,
    );
    expect(loaded).toEqual(["/p/a", "/p/b", "/p/c"]);
  },
);

test("a sample of a queue combines its batches, and counts a denied item as present", async () => {
  const names = ["NONODE", "NOAUTH", "OK", "NONODE", "OK"].map(
    (code, at) => `${code}-${String(at).repeat(50_000)}`,
  );
  const resultOf = ({ path }: { path: string }) => {
    const code = /NO[A-Z]+/.exec(path)?.[0];
    return code ? { isOk: false, error: { code } } : { isOk: true, stat: {}, children: [path] };
  };
  const multiRead = vi.fn(async (reads: readonly { path: string }[]) => reads.map(resultOf));
  const sample = await new QueueReads(idleClient({ multiRead }), { items: "/items", locks: "/locks" }).sample(
    names,
    UNLIMITED,
  );
  expect(multiRead.mock.calls.length).toBeGreaterThan(1);
  expect(names.map((name) => sample!.existing.has(name))).toEqual([false, true, true, false, true]);
  expect([...sample!.locked]).toEqual(["/locks"]);
});

test("a server without multiRead is asked for a sample only once", async () => {
  const multiRead = vi.fn().mockRejectedValue(UNIMPLEMENTED);
  const reads = new QueueReads(idleClient({ multiRead }), { items: "/items" });
  for (const name of "ab") expect(await reads.sample([name], UNLIMITED)).toBeUndefined();
  expect(multiRead).toHaveBeenCalledOnce();
});

test("a server without containers gets a persistent parent, also after a lost connection", async () => {
  const create = vi
    .fn()
    .mockRejectedValueOnce(UNIMPLEMENTED)
    .mockRejectedValueOnce(new ConnectionError("lost", ""));
  await ensureContainer(idleClient({ create }), "/a", UNLIMITED);
  expect(create.mock.calls.map(([, { mode }]) => mode)).toEqual(["container", "persistent", "persistent"]);
});
