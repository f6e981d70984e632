import { describe, expect, it } from "vitest";
import { RecordedWorkload } from "../../support/consistency/recorded-workload.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { verdict } from "../../support/ensemble/ensemble-verdict.ts";
import { freePort } from "../../support/free-port.ts";
import type { ServerKind } from "../../support/servers/server-process.ts";
import { until } from "../../support/until.ts";
import { APACHE_MATRIX, SUBJECT } from "../support/suite.ts";

/** Server 1 is the observer master, and server 3 leads. */
interface Mix {
  readonly master: ServerKind;
  readonly leader: ServerKind;
}

const MIXES = APACHE_MATRIX.flatMap((apache): Mix[] => [
  { master: SUBJECT, leader: apache },
  { master: apache, leader: SUBJECT },
]);

describe.each(MIXES)("$master is the observer master, $leader leads", ({ master, leader }) => {
  it("under load, and while their master restarts", async () => {
    // An Apache master drops the commits of txns proposed while it joined. Our observers detect this; Apache's do not.
    const kinds: readonly ServerKind[] = master === SUBJECT ? [SUBJECT, leader] : [SUBJECT];
    const config = { observerMasterPort: await freePort() };
    await using ensemble = await EnsembleProcesses.start(
      {
        members: [
          { kind: master, config },
          leader,
          leader,
          ...kinds.map((kind) => ({ kind, role: "observer", config }) as const),
        ],
      },
      3,
    );
    const fed = (sid: number): Promise<string | undefined> =>
      ensemble.member(sid).monitored("zk_synced_observers");
    const areFed = (): Promise<unknown> =>
      until("they are fed by server 1", async () => (await fed(1)) === `${kinds.length}`, 20_000);
    // If our observer starts long before its master, it connects to the leader and would stay there.
    await ensemble.stop(4);
    await ensemble.startMembers(4);
    await areFed();
    await until("the leader feeds none", async () => (await fed(3)) === "0", 20_000);

    await using workload = await RecordedWorkload.start({
      servers: ensemble.members.map(({ address }) => address),
    });
    await workload.acknowledged(200);
    await ensemble.kill(1);
    await workload.acknowledged(100);
    await ensemble.startMembers(1);
    await ensemble.awaitServing();
    // Our observers fall back to the leader if they find no master within half the limit, and stay while it serves
    // them.
    await until(
      "all of them are fed",
      async () => Number(await fed(1)) + Number(await fed(3)) === kinds.length,
      20_000,
    );
    await workload.acknowledged(100);
    for (const { sid } of ensemble.members.filter(({ role }) => role === "observer")) {
      await ensemble.stop(sid);
      await ensemble.startMembers(sid);
    }
    await areFed();
    await workload.acknowledged(100);
    expect(await fed(3)).toBe("0");
    expect(workload.expired.map(({ id }) => id)).toEqual([]);
    expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
  });
});
