// What the backup commands make of a catalog, of their flags and of the user's answer.
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { list } from "../../../../../src/cli/commands/backup/backup-commands.ts";
import { MemoryDisk } from "../../../../../src/testing/memory-disk.ts";
import { backupContext } from "../../../../support/cli/command-contexts.ts";
import { startStandalone } from "../../../../support/cli/flag-servers.ts";
import { commandsOf } from "../../../../support/clients/backup-commands.ts";

test.each([
  [{ dataDir: "" }, "The name of a data directory is empty"],
  [{ dataDir: "/d", dataLogDir: "" }, "The name of a data directory is empty"],
  [{ dataLogDir: "/l" }, "--data-log-dir needs --data-dir"],
  [{ dataDir: "/d", dataLogDir: "/l/version-2" }, "Name the directory above version-2"],
  [{ at: "soon" }, "soon"],
  [{ admin: "99999" }, "--admin takes addresses"],
])("a restore with %j is a usage error, also as JSON", async (flags, text) => {
  const run = commandsOf(new MemoryDisk(), "127.0.0.1:1");
  const [exit, message, json] = (await run("restore", { ...flags, json: true })).split("\n");
  expect([exit, message]).toEqual(["exit 1", expect.stringContaining(text)]);
  expect(JSON.parse(json!)).toEqual({ error: "usage", message });
});

describe("the list", () => {
  const part = (name: string, damage?: string) => ({
    name,
    bytes: 9,
    parent: null,
    from: { zxid: 1, timeMs: 0 },
    to: { zxid: 26, timeMs: 1000, znodes: 4, damage },
  });
  const broken = (name: string, kind: string) => ({ name, bytes: 9, problem: { kind, message: "why" } });
  async function listOf(...catalog: object[]) {
    const rows: unknown[] = [];
    const print = (text: string, json?: object) => rows.push([text.replace(/ +/g, " "), json]);
    const code = await list(backupContext({ archive: { filledCatalog: async () => catalog }, print }));
    return { code, rows: rows.slice(1) };
  }

  test("describes each part as text and as JSON", async () => {
    const [fromTime, time] = [0, 1000].map((ms) => new Date(ms).toISOString());
    const json = {
      name: "2-a",
      kind: "full",
      fromZxid: "0x1",
      fromTime,
      zxid: "0x1a",
      time,
      znodes: 4,
      bytes: 9,
    };
    expect(await listOf(broken("1-a", "archived"), part("2-a"), part("3-a", "a gap"))).toEqual({
      code: 3,
      rows: [
        ["ARCHIVED 9 B 1-a\n why", { name: "1-a", error: "archived", message: "why" }],
        [`full 0x1a ${time} 4 9 B 2-a`, json],
        [
          `PARTIAL 0x1a ${time} 4 9 B 3-a\n Its source was damaged: a gap`,
          { ...json, name: "3-a", kind: "partial", partial: true, damage: "a gap" },
        ],
      ],
    });
  });

  test.each([
    ["1-a", "missing", 0],
    ["1-a", "broken", 1],
    ["2-a-0", "missing", 1],
  ])("with the part %s %s exits with %i", async (name, kind, code) => {
    expect((await listOf(broken(name, kind), part("2-a-1"))).code).toBe(code);
  });
});

describe("with a server", () => {
  let server: Awaited<ReturnType<typeof startStandalone>>;
  let run: ReturnType<typeof commandsOf>;
  beforeAll(async () => {
    server = await startStandalone();
    run = commandsOf(new MemoryDisk(), `127.0.0.1:${server.adminPort}`);
    await run("backup");
  });
  afterAll(() => server.close());

  test.each<{ json?: boolean; dryRun?: boolean }>([{ json: true }, { dryRun: true }])(
    "a restore with %j lists more than 20 changes",
    async (flags) => {
      for (let at = 0; at < 21; at++) await server.zk.createAll(`/many/item-${at}`);
      const printed = await run("restore", flags, "no");
      await server.zk.deleteAll("/many");
      expect(new Set(printed.match(/item-\d+/g)).size).toBe(21);
    },
  );

  test("a restore lists 20 changes in full, warns before it asks, and needs a yes", async () => {
    for (let at = 0; at < 20; at++) await server.zk.create(`/n${at}`);
    const declined = await run("restore", {}, "no");
    expect(declined).toMatch(
      /^exit 1\n.*\n {2}delete \/n19\n.*A restore replaces all data.*\nNothing was changed\.\n$/s,
    );
    expect(declined).not.toContain("and more");
    expect(await run("restore", {}, " Y ")).toMatch(/^exit 0\n.*20 to delete.*\nRestored\./s);
  });

  test("a backup reports its parts as JSON, and fails if no server answers", async () => {
    expect(JSON.parse((await run("backup", { json: true, full: true })).split("\n").at(-2)!)).toEqual({
      zxid: expect.stringMatching(/^0x/),
      znodes: expect.any(Number),
      added: [expect.objectContaining({ kind: "full" })],
      removed: [],
      warnings: expect.any(Array),
    });
    const wrongPath = `http://127.0.0.1:${server.adminPort}/elsewhere`;
    const failure = JSON.parse(
      (await run("backup", { json: true, admin: `${wrongPath},${wrongPath}` })).split("\n").at(-2)!,
    );
    expect([failure.error, failure.message.split("\n").length]).toEqual(["unreachable", 2]);
  });
});
