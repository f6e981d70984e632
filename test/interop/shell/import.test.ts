import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { ExportedZnode } from "../../../src/actions/export/export-format.ts";
import { clientTarget } from "../../../src/actions/import/client-target.ts";
import { applyImport, planImport } from "../../../src/actions/import/import-plan.ts";
import { type Client, connect } from "../../../src/client/index.ts";
import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

/** An import relies on how a server checks and rolls back a multi. */
describe.each([...inFullTier("apache-3.8"), "apache-3.9"] as const)("an import into %s", (kind) => {
  let server: ServerProcess;
  let zk: Client;
  beforeAll(async () => {
    server = await startServerProcess(kind);
    zk = await connect(server.address);
  });
  afterAll(async () => {
    await zk?.close();
    await server.dispose();
  });

  async function run(root: string, ...below: ExportedZnode[]): Promise<void> {
    const target = clientTarget(zk);
    const { signal } = new AbortController();
    const file = { root, znodes: [{ path: "", data: String(below.length) }, ...below] };
    const plan = await planImport(target, file, { root, existing: "overwrite", signal });
    for await (const _ of applyImport(target, plan, signal));
  }

  test("creates and overwrites, and its trials leave no trace", async () => {
    await run("/a/b");
    await run("/a/b", { path: "/c", data: null }, { path: "/c/d", data: "x".repeat(0xfffff - 47 - 8) });
    expect((await zk.get("/a/b")).stat).toMatchObject({ version: 1, cversion: 1 });
    expect((await zk.get("/a/b/c")).data).toBeNull();
    expect(await zk.countDescendants("/a")).toBe(3);
  });

  test("continues a queue above its imported items", async () => {
    await run("/q", { path: "/n-0000001205", data: "" });
    expect((await zk.create("/q/n-", { mode: "persistent-sequential" })).path).toBe("/q/n-0000001206");
  });

  test.each([
    ["sasl:bob:cdrwa", "rejects the ACL of /n/c "],
    ["auth::cdrwa", "rejects the ACL of /n/c "],
    ["world:anyone:r", "does not let you create /n/c/d"],
  ])("writes nothing if a parent has the ACL %s", async (entry, message) => {
    const imported = run("/n", { path: "/c", data: "", acl: [entry] }, { path: "/c/d", data: "" });
    await expect(imported).rejects.toThrow(message);
    expect(await zk.exists("/n")).toBeNull();
  });
});
