import { closeSync, writeSync } from "node:fs";
import type { Variables } from "../installation/script-environment.ts";

/** The descriptor on which a server that `start` has launched says that it is ready. */
export const READY_DESCRIPTOR = 3;

/** The environment variable through which `start` tells the server that it is waiting on that descriptor. */
export const READY_DESCRIPTOR_VARIABLE = "MENAGERIE_READY_FD";

/** Notifies the `start` command that the server is ready. Does nothing if the server was launched another way. */
export function announceReady(variables: Variables): void {
  if (variables[READY_DESCRIPTOR_VARIABLE] !== String(READY_DESCRIPTOR)) return;
  try {
    writeSync(READY_DESCRIPTOR, "ready\n");
    closeSync(READY_DESCRIPTOR);
  } catch {
    // `start` has timed out and exited. That does not affect the server.
  }
}
