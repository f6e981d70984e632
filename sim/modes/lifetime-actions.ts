import { op, type WriteOp } from "../../src/client/operations.ts";
import { ignoreCode } from "../../src/protocol/is-code.ts";
import type { WorkloadAction } from "../run/ensemble-workload.ts";

/** Checks are so frequent that many of them meet a write in flight, and so rare that a client can find an expired znode. */
export const LIFETIME_SETTINGS = ["extendedTypesEnabled=true", "znode.container.checkIntervalMs=150"];

/** It is shorter than most pauses of a client, so that most renewals are late. */
const TTL = { mode: "persistent-ttl", ttlMs: 20 } as const;
const CONTAINER = { mode: "container" } as const;

const useOnce = (path: string): WriteOp[] => [op.create(`${path}/child`), op.delete(`${path}/child`)];

/** Returns the actions of one client that renews, replaces and uses znodes which the clean-up is about to delete. */
export function lifetimeActions(): WorkloadAction[] {
  let count = 0;
  const renew: WorkloadAction = async ({ client, name }) => {
    const path = `/w/${name}-ttl`;
    if (!(await client.set(path, "renewed").catch(ignoreCode("NONODE")))) await client.create(path, TTL);
  };
  const afterEmptying =
    (writes: (path: string) => WriteOp[]): WorkloadAction =>
    async ({ client, name }) => {
      const path = `/w/${name}-container-${++count}`;
      await client.multi([op.create(path, CONTAINER), ...useOnce(path)]);
      await client.multi(writes(path));
    };
  return [
    ...Array<WorkloadAction>(8).fill(renew),
    ...[{}, TTL, CONTAINER].map((lifetime) =>
      afterEmptying((path) => [op.delete(path), op.create(path, lifetime)]),
    ),
    afterEmptying((path) => [op.create(`${path}/child`, TTL)]),
  ];
}
