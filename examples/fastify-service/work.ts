import type { Hold } from "menagerie/recipes";

/** Processes one batch of a partition. Send `hold.fencingToken` with each write, and obey `hold.signal`. */
export async function processBatch(_partition: string, _hold: Hold): Promise<void> {}

/** Does the work of one scheduled run. */
export async function sendReport(_due: Date, _hold: Hold): Promise<void> {}
