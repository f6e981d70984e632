import { describe, expect, it } from "vitest";
import { type DoctorFlags, doctor } from "../../../../../src/cli/commands/monitor/doctor.ts";
import { top } from "../../../../../src/cli/commands/monitor/top.ts";
import { startTestServer } from "../../../../../src/testing/index.ts";
import { ALL_CHECKS } from "../../../../../src/tools/doctor/catalogue.ts";
import { DIRECTORY_CHECKS } from "../../../../../src/tools/doctor/data/directory-checks.ts";
import type { TopSample } from "../../../../../src/tools/top/sampler.ts";
import { screenOf, type View } from "../../../../../src/tools/top/screen.ts";
import { invocationOf } from "../../../../support/cli/run-menagerie.ts";
import { createBody } from "../../../../support/data/tree.ts";
import { DataFixture } from "../../../../support/doctor/data-fixture.ts";
import { directories, keptOutput } from "../../../../support/doctor/helpers.ts";

const newDirectory = directories();

async function run(target: string, options: Partial<DoctorFlags> = {}) {
  const output = keptOutput();
  // The verdict must not depend on the disk on which the tests run.
  const ignore = DIRECTORY_CHECKS.map(({ id }) => id);
  const code = await doctor(invocationOf([target], { seconds: 0, data: true, ignore, ...options }, output));
  return [code, output.text] as const;
}

describe("menagerie doctor", () => {
  it("exits with 0 for advice, 1 for a warning and 2 for an error", async () => {
    const fixture = new DataFixture(newDirectory());
    expect(await run(fixture.dataDir)).toEqual([0, `No problems found in ${fixture.dataDir}.\n`]);
    fixture.quota("/gone", "count=5");
    expect(await run(fixture.dataDir)).toEqual([
      0,
      expect.stringMatching(/^No problems.*\n--advice shows 1 suggestion\./),
    ]);
    expect(await run(fixture.dataDir, { advice: true })).toEqual([
      0,
      expect.stringMatching(/^ADVICE quota-orphaned/),
    ]);
    fixture.log(createBody("/\u001b[2J\n", null, { ephemeral: true }));
    expect(await run(fixture.dataDir)).toEqual([
      1,
      expect.stringMatching(
        /^WARNING ephemerals-orphaned\n {2}\/\\u001b\[2J\\u000a .*\n {2}What it means: .*\n {2}What to do: /,
      ),
    ]);
    const [code, text] = await run(fixture.flip("log.7", 50).dataDir, { json: true });
    expect(code).toBe(2);
    expect(JSON.parse(text)).toMatchObject({
      exitCode: 2,
      findings: [{ id: "log-damaged", level: "error" }],
    });
  });

  it("exits with 3 and gives advice if it cannot examine the target", async () => {
    const fixture = new DataFixture(newDirectory());
    for (const [target, options, message] of [
      ["zooo.cfg", {}, "Name a zoo.cfg"],
      ["zooo.cfg", {}, "is not a file or a directory"],
      [newDirectory(), {}, "holds no ZooKeeper data"],
      [fixture.path("log.1"), {}, "Name its directory"],
      [fixture.dataDir, { dataLogDir: fixture.path("gone") }, "Check the path"],
      [fixture.dataDir, { ignore: ["log-damage"] }, 'no check "log-damage"'],
      ["127.0.0.1:99999", {}, "99999"],
    ] as const)
      expect(await run(target, options)).toEqual([3, expect.stringContaining(message)]);
  });

  it("gives every check its own id and condition", () => {
    for (const key of ["id", "when"] as const)
      expect(new Set(ALL_CHECKS.map((check) => check[key])).size).toBe(ALL_CHECKS.length);
  });
});

describe("menagerie top", () => {
  const client = {
    server: "zk1",
    session_id: "1",
    established: 0,
    session_timeout: 4000,
    last_cxid: 0,
    packets_received: 1,
  };
  const sample: TopSample = {
    time: 0,
    findings: [],
    gaps: [],
    unlisted: [],
    members: [{ name: "zk1", address: "zk1", role: "leader", version: "\u001b]0;title\u0007", numbers: {} }],
    clients: [
      { ...client, remote_socket_address: "stuck\u001b[2J\n\u009b", perSecond: 0, outstanding_requests: 9 },
      { ...client, remote_socket_address: "busy", perSecond: 1234567, outstanding_requests: 0 },
    ],
  };
  const lines = (view: Partial<View>) =>
    screenOf(sample, { order: "rate", skipped: 0, rows: 24, columns: 200, ...view }).map(({ text }) => text);

  it("shows what servers send as text", () => {
    expect(lines({}).join("")).not.toMatch(/\p{C}/u);
    expect(lines({}).at(-1)).toContain("stuck\\u001b[2J\\u000a\\u009b");
  });

  it("sorts, scrolls, and fits any size without truncating a number", () => {
    expect(
      [{}, { order: "queued" } as const, { skipped: 1 }].map((view) => lines(view)[6]!.slice(0, 4)),
    ).toEqual(["busy", "stuc", "stuc"]);
    for (let size = 1; size < 60; size++) {
      const shown = lines({ rows: size, columns: size });
      expect(Math.max(shown.length, ...shown.map(({ length }) => length))).toBeLessThanOrEqual(size);
      expect(shown.join("\n")).not.toMatch(/123(?!4567)/);
    }
  });

  it("prints one screen of a running server", async () => {
    await using server = await startTestServer();
    await server.connect();
    const output = keptOutput();
    expect(
      await top(invocationOf([server.connectString], { once: true, interval: 1, sort: "rate" }, output)),
    ).toBe(0);
    expect(output.text).toMatch(
      /serving: 1 of 1 .* sessions: 1 .*standalone.*Menagerie.*\n127\.0\.0\.1:\d+ .* 0x[0-9a-f]+ /s,
    );
  });
});
