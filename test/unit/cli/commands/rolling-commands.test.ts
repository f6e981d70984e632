import { join } from "node:path";
import { afterEach, describe, expect, test, vi } from "vitest";
import { Migration } from "../../../../src/tools/migrate/migration.ts";
import { RolloutStoppedError } from "../../../../src/tools/rollout/rolling-change.ts";
import { Rollout } from "../../../../src/tools/rollout/rollout.ts";
import { RolloutLock } from "../../../../src/tools/rollout/rollout-lock.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../support/clients/action-world.ts";

const world = actionWorld();
afterEach(() => void vi.restoreAllMocks());

describe("migrate run", () => {
  const commandsOf = (id: number) => ({
    ...Object.fromEntries(
      ["stopApache", "startApache", "stopMenagerie", "startMenagerie"].map((name) => [
        name,
        `echo ${name} ${id}`,
      ]),
    ),
    check: "",
  });

  function planWith(step: object | null, fields: object = {}): string {
    const servers = [{ id: 0, address: world.server.connectString, commands: commandsOf(0) }];
    return directoryWith({
      "plan.json": JSON.stringify({ format: 1, membership: "", servers, ...fields }),
      "step.json": JSON.stringify(step),
    });
  }

  test.each([
    [null, "has left no server stopped"],
    [{ id: 0, program: "Apache" }, "  echo stopApache 0\n  echo startApache 0\n"],
    [{ id: 0, program: "Menagerie" }, "  echo stopMenagerie 0\n  echo startApache 0\n"],
  ])("that stops in the step %j gives advice, and frees both locks", async (step, advice) => {
    vi.spyOn(Migration.prototype, "run")
      .mockRejectedValueOnce(new RolloutStoppedError("Why."))
      .mockResolvedValue(1);
    const release = vi.spyOn(RolloutLock.prototype, "release");
    const directory = planWith(step);
    expect(await runMenagerie(["migrate", "run", directory])).toEqual({
      code: 1,
      out: "",
      err: expect.stringContaining(advice),
    });
    const { out } = await runMenagerie(["migrate", "run", join(directory, "plan.json"), "--back", "--json"]);
    expect(JSON.parse(out)).toEqual({
      type: "done",
      target: "Apache",
      servers: 1,
      left: 1,
      message: "0 of 1 servers run Apache, and all are healthy.",
    });
    expect(release).toHaveBeenCalledTimes(2);
  });

  test("uses the plan's client configuration unless a flag names another", async () => {
    vi.spyOn(Migration.prototype, "run").mockResolvedValue(0);
    const files = directoryWith({ present: "" });
    const line = ["migrate", "run", planWith(null, { clientConfiguration: join(files, "moved") })];
    expect((await runMenagerie(line)).err).toContain("moved");
    expect(await runMenagerie([...line, "--client-configuration", join(files, "present")])).toMatchObject({
      code: 0,
      err: "",
    });
  });
});

test.each<[string[], number[], string]>([
  [[], [], "again.\n"],
  [[], [0], "again with --skip 0.\n"],
  [["--skip", "4,4"], [], "again with --skip 4.\n"],
  [["--skip", "4"], [1, 2], "again with --skip 4,1,2.\n"],
])(
  "a rollout with %j that stops after %j says how to resume, and frees its lock",
  async (flags, done, advice) => {
    const release = vi.spyOn(RolloutLock.prototype, "release");
    vi.spyOn(Rollout.prototype, "run").mockImplementation(async function (this: Rollout) {
      this.doneIds.push(...done);
      this.lastStep = { id: 3, address: "zk3", role: "follower", command: [] };
      throw new RolloutStoppedError("Why.");
    });
    const { code, err } = await runMenagerie([
      "rollout",
      "--server",
      world.server.connectString,
      "--admin",
      "none",
      ...flags,
      "--",
      "echo",
      "{id}",
    ]);
    expect(err).toContain("Stopped. Why.\nServer 3 (zk3) was the last");
    expect([code, err, release.mock.calls.length]).toEqual([1, expect.stringContaining(advice), 1]);
  },
);
