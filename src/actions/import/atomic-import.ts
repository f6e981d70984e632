import { IN_FLIGHT_MAX, inParallel } from "../../base/concurrency.ts";
import { type Client, KeeperError, op, type WriteOp } from "../../client/index.ts";
import type { GuardedZnode } from "../../protocol/children-scan.ts";
import { PostconditionError } from "../action-error.ts";
import { deleteWithWrites, operationsOfSameSize } from "../guarded-delete.ts";
import { trial } from "../permissions.ts";
import { operationsOf } from "./client-target.ts";
import { isCreatorAcl } from "./import-plan.ts";
import type { ImportWrite } from "./import-target.ts";
import { rejectEphemeral } from "./import-writer.ts";

/** The server replaces an `auth` entry with the caller's identities, which makes the txn larger than the request. */
const IDENTITIES = new Uint8Array(256);

/** Whether both the client and the server accept a request as large as the whole change. */
export async function fitsOneMulti(
  client: Client,
  writes: readonly ImportWrite[],
  deletions: readonly GuardedZnode[],
  checks: readonly WriteOp[] = [],
): Promise<boolean> {
  const operations = [
    ...checks,
    ...operationsOf(writes),
    ...operationsOfSameSize(client, deletions),
    ...writes.flatMap(({ path, acl = [] }) => (isCreatorAcl(acl) ? op.set(path, IDENTITIES) : [])),
  ];
  const [fitting] = client.batches(operations, { operationsMax: operations.length });
  if (fitting!.length < operations.length) return false;
  // A server closes the connection beyond its jute.maxbuffer. One lost connection may have another cause.
  const isAnswered = (): Promise<boolean> =>
    trial(client, operations).then(
      () => true,
      () => false,
    );
  return (await isAnswered()) || isAnswered();
}

/** Makes the whole change in one txn, and resolves with the number of deleted znodes. */
export async function writeAtomically(
  client: Client,
  writes: readonly ImportWrite[],
  deletions: readonly GuardedZnode[],
  checks: readonly WriteOp[],
): Promise<number> {
  const overwrites = writes.filter(({ version }) => version !== undefined);
  await inParallel(overwrites, ({ path }) => rejectEphemeral(client, path), IN_FLIGHT_MAX);
  try {
    return (await deleteWithWrites(client, deletions, [...checks, ...operationsOf(writes)])).length;
  } catch (error) {
    const isChecked = error instanceof KeeperError && checks.some(({ path }) => path === error.path);
    throw isChecked ? new PostconditionError([error.path!], "changed") : error;
  }
}
