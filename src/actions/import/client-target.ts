import { IN_FLIGHT_MAX } from "../../base/concurrency.ts";
import type { Client, WriteOp } from "../../client/index.ts";
import { trial } from "../permissions.ts";
import { raiseCounters } from "../sequence-counter.ts";
import { surroundingsOf } from "../surroundings.ts";
import { SummaryReader } from "../walk/summary-reader.ts";
import { readExisting, readPresence } from "./existing-znodes.ts";
import type { ImportTarget, ImportWrite } from "./import-target.ts";
import { createBytes, type DecodedWrite, decode, ImportWriter, operationOf } from "./import-writer.ts";

/** What the two checks of a trial, the end marker and the header of the tried operation add to a multi. */
const TRIAL_OVERHEAD_BYTES = 2 * 18 + 9 + 9;
const LARGE_DATA_BYTES = 128 * 1024;
const LIMITS = { count: IN_FLIGHT_MAX, bytes: 4 * 1024 * 1024 };

/** How far one import may advance sequence counters by single creates: at least, and for each znode that it writes. */
const ADVANCE_ALLOWANCE = { base: 10_000, perWrite: 10 };

export interface ClientTargetOptions {
  /** Where the import goes. With it, the server is asked for its limits at once, which saves a round trip later. */
  readonly root?: string;
  /** Called with the number of znodes of each txn that the server has confirmed. */
  readonly onWritten?: (count: number) => void;
}

/** Imports through a client. It uses only requests that Apache's servers know too. */
export function clientTarget(
  client: Client,
  { root, onWritten = () => {} }: ClientTargetOptions = {},
): ImportTarget {
  const allowance = { creates: ADVANCE_ALLOWANCE.base };
  const reader = new SummaryReader(client);
  if (root !== undefined) reader.prefetch(root);
  const writer = new ImportWriter(client, reader, onWritten);
  return {
    limits: LIMITS,
    inspect: (znodes) => readExisting(client, reader, znodes),
    surroundings: (path) => surroundingsOf(client, path),
    probe: (znodes) =>
      readPresence(
        client,
        reader,
        znodes.map(({ path }) => path),
      ),
    trial: async (writes) => trial(client, withRoomForTrial(writes.map(decode)).map(operationOf)),
    async write(writes, signal) {
      const decoded = writes.filter(({ counter }) => counter === undefined).map(decode);
      await writer.write(decoded);
      allowance.creates += ADVANCE_ALLOWANCE.perWrite * decoded.length;
      const raises = writes.flatMap(({ path, counter }) => (counter === undefined ? [] : { path, counter }));
      return raiseCounters(client, raises, allowance, signal);
    },
  };
}

/** The writes as parts of a multi. */
export function operationsOf(writes: readonly ImportWrite[]): WriteOp[] {
  return writes.map(decode).map(operationOf);
}

/**
 * Shortens large data of the last write until the multi is as long as that write's own request. Otherwise a znode just
 * below `jute.maxbuffer` would fail its trial.
 */
function withRoomForTrial(writes: readonly DecodedWrite[]): readonly DecodedWrite[] {
  const last = writes.at(-1);
  if (last === undefined || last.data === null || last.data.length < LARGE_DATA_BYTES) return writes;
  const others = writes.slice(0, -1);
  const extraBytes = others.reduce((sum, write) => sum + createBytes(write), TRIAL_OVERHEAD_BYTES);
  return [...others, { ...last, data: last.data.subarray(extraBytes) }];
}
