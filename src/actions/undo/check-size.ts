import type { Client } from "../../client/index.ts";
import { FRAME_BYTES_MAX } from "../../protocol/frame.ts";
import { TRIAL_END } from "../../protocol/trial.ts";
import { ActionError } from "../action-error.ts";
import { trial } from "../permissions.ts";
import { tooLargeText } from "../request-limit.ts";
import type { UndoTxn, Write } from "./undo-schedule.ts";

/** The size of a check of the root inside a multi, without a chroot. */
const CHECK_BYTES = 18;

/**
 * Sends the largest write as a trial, if it may exceed the client's or the server's `jute.maxbuffer`.
 * @throws ActionError if it does
 */
export async function checkSize(
  client: Client,
  txns: readonly UndoTxn[],
  signal: AbortSignal,
): Promise<void> {
  const bytesOf = ({ step }: Write): number =>
    step?.op === "delete" ? 0 : (step?.after?.stat.dataLength ?? 0);
  const writes = txns.flatMap((txn) => ("acl" in txn ? [] : txn.filter((write) => bytesOf(write) > 0)));
  if (writes.length === 0) return;
  const largest = writes.reduce((a, b) => (bytesOf(b) > bytesOf(a) ? b : a));
  const { operation } = largest;
  const bytes = bytesOf(largest);
  if (operation.type !== "create" && operation.type !== "set") return;
  if (bytes < FRAME_BYTES_MAX && [...client.batches([operation, ...TRIAL_END])].length === 1) return;
  // The trial is as long as the real request. It has no real data, because Apache logs a failed multi.
  const trialBytes = TRIAL_END.length * (CHECK_BYTES + Buffer.byteLength(client.chroot));
  const data = new Uint8Array(Math.max(0, bytes - trialBytes));
  await trial(client, [{ ...operation, data }]).catch((error: unknown) => {
    signal.throwIfAborted();
    const unchecked = `${operation.path} has ${bytes} bytes, which may be more than the server's jute.maxbuffer allows: ${(error as Error).message}`;
    throw new ActionError(
      tooLargeText(`${operation.path}, with ${bytes} bytes,`, error) ?? unchecked,
      "BADARGUMENTS",
    );
  });
}
