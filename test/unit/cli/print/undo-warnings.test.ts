// What an undo of a scripted plan reports besides its changes.

import { expect, test } from "vitest";
import { runHistorical } from "../../../../src/cli/commands/history/run-historical.ts";
import { plainConsole } from "../../../../src/cli/print/output.ts";
import { Client } from "../../../../src/client/client.ts";
import { historicalContext } from "../../../support/cli/command-contexts.ts";
import { recordedOutput } from "../../../support/cli/fake-system.ts";
import { actionWorld } from "../../../support/clients/action-world.ts";
import { creating } from "../../../support/history/undo-steps.ts";
import { replace } from "../../../support/replace.ts";

const world = actionWorld();
async function undo(options: object, lines: object[], { printed, output } = recordedOutput()) {
  const context = historicalContext({
    async *sendQuery() {
      yield* lines;
    },
    console: plainConsole(output),
    client: world.zk,
  });
  await runHistorical("undo", { args: ["0x5"], options }, context);
  return printed;
}

test.each([{ yes: true }, { dryRun: true }])(
  "with %j, a quota that may stop it midway is named",
  async (options) => {
    const root = await world.plant();
    await world.zk.createAll(`/zookeeper/quota${root}/zookeeper_limits`, {
      data: "countHardLimit=2,count=-1,bytes=-1",
    });
    await world.zk.createAll(`/zookeeper/quota${root}/zookeeper_stats`, { data: "count=1,bytes=0" });
    replace(Client.prototype, "batches", (operations: unknown[]) => [operations.slice(0, 1)]);
    const recorded = recordedOutput();
    const undoing = undo(options, [creating(`${root}/a`), creating(`${root}/b`)], recorded);
    await (options.yes ? expect(undoing).rejects.toThrow("QUOTAEXCEEDED") : undoing);
    expect(recorded.printed.err).toContain("With enforceQuota, the undo may stop");
  },
);

test.each([0, 1])(
  "of two counters that stay too low, that of the restored child fails the undo: %i",
  async (at) => {
    const roots = [await world.plant(), await world.plant()];
    for (const root of roots) await world.protect(root, "cr");
    const steps = roots.map((root, index) => creating(`${root}/${index === at ? "0000000003" : "plain"}`));
    await expect(
      undo({ yes: true, widenAcls: true }, [
        ...steps,
        ...roots.map((path) => ({ type: "note", text: "", path, counter: 9 })),
      ]),
    ).rejects.toThrow(`children of ${roots[at]} may sort`);
  },
);
