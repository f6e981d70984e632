// A copy or an import that exits with 0 has made the destination like the source, or was told which side wins.
import { describe, expect, onTestFinished, test } from "vitest";
import { inspect } from "../../../src/actions/inspect.ts";
import { parseAcl } from "../../../src/client/index.ts";
import { startFrontEnds } from "../../support/cli/front-ends.ts";

async function start(extendedTypesEnabled = "true") {
  const at = await startFrontEnds({ extendedTypesEnabled });
  onTestFinished(at.close);
  const run = (line: string) => at.menagerie(...line.replace("FILE", `${at.directory}/a.json`).split(" "));
  return { ...at, run };
}

describe.each([
  ["copy", ["copy /from /to"]],
  ["import", ["export /from FILE", "import FILE /to"]],
])("%s", (_, lines) => {
  async function transfer({ run }: Awaited<ReturnType<typeof start>>, flags = "") {
    for (const line of lines.slice(0, -1)) await run(line);
    return run(`${lines.at(-1)} ${flags}`.trim());
  }

  test.each([
    ["other data", { data: "old" }],
    ["an ephemeral znode", { mode: "ephemeral" }],
  ] as const)("writes nothing if the destination has %s", async (difference, options) => {
    const at = await start();
    await at.zk.create("/from/a/b", { parents: true });
    await at.zk.create("/from/c");
    await at.zk.create("/to/a", { ...options, parents: true });
    const { code, err } = await transfer(at);
    expect([code, await at.zk.countDescendants("/to")]).toEqual([1, 1]);
    expect(err).toMatch(new RegExp(`has ${difference} at /to/a.*--overwrite.*--keep-existing`));
  });

  test("writes nothing below a znode that lets more clients delete its children", async () => {
    const at = await start();
    for (const path of ["/from/a/b", "/to/a"]) await at.zk.create(path, { parents: true });
    await at.zk.setAcl("/from/a", parseAcl("world:anyone:cr"));
    const { code, err } = await transfer(at);
    expect([code, await at.zk.countDescendants("/to")]).toEqual([1, 1]);
    expect(err).toMatch(/\/to\/a would be open.*--widen-acls/);
  });

  test("says in a dry run that it would refuse", async () => {
    const at = await start();
    await Promise.all([at.zk.put("/from", "new"), at.zk.put("/to", "old")]);
    expect(await transfer(at, "--dry-run")).toMatchObject({
      code: 0,
      err: expect.stringContaining("would be refused"),
    });
  });

  test("does not let the server delete a container whose children are ephemeral", async () => {
    const at = await start();
    await at.zk.create("/from", { mode: "container", data: "settings" });
    await at.zk.create("/from/instance", { mode: "ephemeral" });
    expect((await transfer(at)).code).toBe(0);
    expect(await at.zk.exists("/to")).toMatchObject({ cversion: 0 });
  });

  test("keeps containers and TTLs", async () => {
    const at = await start();
    await at.zk.create("/from", { mode: "container" });
    await at.zk.create("/from/token", { mode: "persistent-ttl", ttlMs: 60_000 });
    expect((await transfer(at)).code).toBe(0);
    expect(await inspect(at.zk, "znode", "/to")).toMatchObject({ mode: "container" });
    expect(await inspect(at.zk, "znode", "/to/token")).toMatchObject({
      mode: "persistent-ttl",
      ttlMs: 60_000,
    });
  });
});

test("an export of an earlier state keeps the TTL, and a server without TTLs gets nothing of it", async () => {
  const [source, plain] = [await start(), await start("false")];
  await source.zk.create("/from");
  await source.zk.create("/from/token", { mode: "persistent-ttl", ttlMs: 60_000 });
  await source.run("export /from FILE --at now");
  expect(await plain.run(`import ${source.directory}/a.json`)).toMatchObject({
    code: 1,
    err: expect.stringContaining("/from/token has a TTL, which needs extendedTypesEnabled=true"),
  });
  expect(await plain.zk.exists("/from")).toBeNull();
});
