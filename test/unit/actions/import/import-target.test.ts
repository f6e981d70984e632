// What an import asks of the server, and what it tells the user when the server says no.
import { describe, expect, test, vi } from "vitest";
import { parseExport } from "../../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../../src/actions/import/client-target.ts";
import { planImport } from "../../../../src/actions/import/import-plan.ts";
import type { ImportWrite } from "../../../../src/actions/import/import-target.ts";
import { tryWrites } from "../../../../src/actions/import/import-trial.ts";
import { pacedWalk, withData } from "../../../../src/actions/walk/paced-walk.ts";
import { aclToEntries } from "../../../../src/actions/znode-values.ts";
import type { WriteOp } from "../../../../src/client/operations.ts";
import {
  ABORTED,
  actionWorld,
  collect,
  intercept,
  LOST,
  lose,
  NEVER_ABORTED,
} from "../../../support/clients/action-world.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { override } from "../../../support/override.ts";

const world = actionWorld();
const signal = NEVER_ABORTED;

test("an inspection tells missing, unreadable and existing znodes apart", async () => {
  const root = await world.plant("/closed", "/open");
  await world.protect(`${root}/closed`, "c");
  const znodes = ["/missing", "/closed", "/open"].map((name) => ({ path: root + name, data: name }));
  expect(await clientTarget(world.zk).inspect(znodes)).toEqual([
    "missing",
    "unreadable",
    { version: 0, hasSameData: true, acl: ["world:anyone:cdrwa"], dataLength: 5 },
  ]);
});

test("a trial and a write both have the data, the ACL and the version that was inspected", async () => {
  const root = await world.plant();
  const multis = vi.fn();
  const target = clientTarget(intercept(world.zk, "multi", multis));
  const create = { path: `${root}/a`, data: "new", acl: ["world:anyone:r"] };
  const stale = { path: root, data: "new", version: 7 };
  expect([await target.trial([create]), await target.trial([create, stale])]).toEqual([
    null,
    { index: 1, code: "BADVERSION" },
  ]);
  expect(multis.mock.calls[0]![0][0]).toMatchObject({ data: Buffer.from("new"), acl: [{ perms: 1 }] });
  await expect(target.write([create, stale])).rejects.toMatchObject({ code: "BADVERSION" });
  expect(aclToEntries((await world.zk.getAcl(create.path)).acl)).toEqual(create.acl);
  expect((await world.zk.get(create.path)).data).toEqual(Buffer.from("new"));
});

test.each([
  [131_071, 131_071],
  // Less the checks and the headers, and the create of /é with one byte and the open ACL.
  [131_072, 131_072 - 54 - 52],
])("the last write of a trial, with %i bytes, is tried with %i", async (length, tried) => {
  const multi = vi.fn(async (_operations: readonly WriteOp[]) => {});
  const writes = [
    { path: "/é", data: "x" },
    { path: "/b", data: "x".repeat(length) },
  ];
  await expect(clientTarget(idleClient({ multi })).trial(writes)).rejects.toThrow("contradict each other");
  expect(multi.mock.calls[0]![0][1]).toHaveProperty("data.length", tried);
});

describe("a trial", () => {
  test.each<[string, Partial<ImportWrite>, string]>([
    ["NOAUTH", {}, "the ACL of /a does not let you create /a/b"],
    ["NOAUTH", { version: 0 }, "you may not write /a/b"],
    ["INVALIDACL", { acl: ["x:1:r", "x:2:r", "y:1:r"] }, "(schemes: x, y)"],
    ["OTHER", {}, "the server rejects /a/b with OTHER"],
  ])("that fails with %s for %j is explained", async (code, fields, text) => {
    const target = { trial: async () => ({ index: 0, code }) };
    await expect(
      tryWrites(override(clientTarget(idleClient()), target), [{ path: "/a/b", ...fields }], signal),
    ).rejects.toMatchObject({
      code,
      message: expect.stringContaining(text),
    });
  });

  async function trialsOf(writes: ImportWrite[]) {
    const trial = vi.fn(async (_batch: readonly ImportWrite[]) => null);
    await tryWrites(override(clientTarget(idleClient()), { trial }), writes, signal);
    return trial.mock.calls.map(([batch]) => batch);
  }

  test("holds 128 K characters, and repeats only the new ancestors, without their data", async () => {
    const sizesFor = async (length: number) =>
      (await trialsOf([{ path: "/a" }, { path: "/b", data: "x".repeat(length - 2 * 66) }])).map(
        (trial) => trial.length,
      );
    expect([await sizesFor(131_072), await sizesFor(131_073)]).toEqual([[2], [1, 1]]);
    const data = "x".repeat(131_072);
    const acl = ["world:anyone:c"];
    const child = { path: "/a/b" };
    expect((await trialsOf([{ path: "/a", data, acl }, child]))[1]).toEqual([
      { path: "/a", data: null, acl },
      child,
    ]);
    expect((await trialsOf([{ path: "/a", data, version: 0 }, child]))[1]).toEqual([child]);
  });

  test("holds 200 writes, including the ancestors that it repeats", async () => {
    const pathsOf = (length: number, end: string) =>
      Array.from({ length }, (_, at) => ({ path: `/${at}${end}` }));
    const trials = await trialsOf([...pathsOf(168, ""), ...pathsOf(101, "/child")]);
    expect(trials.map(({ length }) => length)).toEqual([168, 200, 2]);
  });

  test("uses a placeholder from the 33rd new ancestor on", async () => {
    const chain = Array.from({ length: 34 }, (_, at) => ({ path: "/z".repeat(at + 1) }));
    const [trial] = await trialsOf(chain);
    expect(chain.map(({ path }) => trial!.some((write) => write.path === path)).indexOf(false)).toBe(33);
  });

  test("that is interrupted is not repeated in smaller batches", async () => {
    const interrupt = new AbortController();
    const trial = () => lose().finally(() => interrupt.abort());
    await expect(
      tryWrites(override(clientTarget(idleClient()), { trial }), [{ path: "/a" }], interrupt.signal),
    ).rejects.toBe(LOST);
  });
});

test("a plan rejects an incomplete export, and a parent that reveals new children", async () => {
  const root = await world.plant();
  const plan = (file: object, at = signal) =>
    planImport(
      clientTarget(world.zk),
      { root: "/", znodes: [], ...file },
      { root, existing: "keep", signal: at },
    );
  const warningsFor = async (perms: string, ...more: object[]) =>
    (await plan({ znodes: [{ path: "", data: "", acl: [`world:anyone:${perms}`] }, ...more] })).warnings.join(
      "\n",
    );
  const child = { path: "/a", data: "" };
  await expect(warningsFor("cw", child)).rejects.toThrow(
    `${root} would be open to more clients than the source`,
  );
  for (const warnings of [await warningsFor("cw"), await warningsFor("rda", child)])
    expect(warnings).toContain("keep their ACL");
  expect(await warningsFor("cdrwa", child)).toBe("");
  await expect(plan({ unreadable: 2 })).rejects.toThrow("could not read (2)");
  await expect(plan({ znodes: [child] }, ABORTED)).rejects.toBe(ABORTED.reason);
});

test.each([
  [[{ h: { path: "/a", data: "", acl: [{}] } }], "scheme, id and a list of permissions"],
  [{ "/a": { content: "", acls: [{}] } }, "perms from 0 to 31"],
])("an invalid ACL in another tool's export is described in that tool's terms (%#)", (value, text) => {
  expect(() => parseExport(JSON.stringify(value), "f")).toThrow(text);
});

test("a paced walk and its reads let the event loop run after each batch", async () => {
  const stat = { numChildren: 0, dataLength: 0 };
  const client = idleClient({ getAcl: async () => ({ stat }), get: async () => ({}) });
  for (const steps of [pacedWalk(client, "/"), withData(client, [{ path: "/", stat }])]) {
    const turn = vi.fn();
    setImmediate(turn);
    await collect<unknown>(steps);
    expect(turn).toHaveBeenCalled();
  }
});
