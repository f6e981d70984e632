import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { RecordedWorkload } from "../consistency/recorded-workload.ts";
import type { ServerKind } from "../servers/server-process.ts";
import { EnsembleProcesses, type EnsembleProcessesOptions } from "./ensemble.ts";
import type { FaultScript } from "./ensemble-faults.ts";
import { verdict } from "./ensemble-verdict.ts";

export interface FaultSuiteOptions {
  readonly kinds: readonly ServerKind[];
  readonly faults: readonly FaultScript[];
  /** Additional keys for every zoo.cfg. */
  readonly config?: EnsembleProcessesOptions["config"];
  /** Per fault, in ms. */
  readonly timeoutMs?: number;
}

/**
 * Injects the faults in sequence into one ensemble under load, then compares every server's tree with the acknowledged
 * writes.
 */
export function defineFaultSuite(title: string, options: FaultSuiteOptions): void {
  const { kinds, faults, timeoutMs = 60_000 } = options;
  describe(title, () => {
    let ensemble: EnsembleProcesses;
    let workload: RecordedWorkload;

    beforeAll(async () => {
      ensemble = await EnsembleProcesses.start({
        members: kinds,
        links: "proxied",
        ...(options.config === undefined ? {} : { config: options.config }),
      });
      workload = await RecordedWorkload.start({ servers: ensemble.members.map(({ address }) => address) });
      await workload.acknowledged(50);
    }, timeoutMs);

    afterAll(async () => {
      await workload?.close();
      await ensemble?.dispose();
    }, timeoutMs);

    for (const fault of faults) {
      it(fault.name, () => fault.run(ensemble, workload), timeoutMs);
    }

    it(
      "every acknowledged write is on every server, in one order, and no session was lost",
      async () => {
        expect(workload.expired.map(({ id }) => id)).toEqual([]);
        expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
        expect(workload.history.totals).toMatchObject({ pending: 0 });
      },
      timeoutMs,
    );
  });
}
