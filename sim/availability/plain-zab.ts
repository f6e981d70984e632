import { SessionLeases } from "../../src/core/pipeline/connections/session-leases.ts";
import { QuorumContact } from "../../src/core/zab/leader/quorum-contact.ts";
import { ClientRelay } from "../../src/core/zab/learner/client-relay.ts";
import { PeerContext } from "../../src/core/zab/peer-context.ts";
import type { DiskOperation } from "../virtual/virtual-disk.ts";

/** The lines of zoo.cfg that turn off the hold and the early detection. */
export const PLAIN_SETTINGS: readonly string[] = ["leaderChange.holdTime=0", "leaderChange.detectionTime=0"];

/** Whether Apache would wait for a flush at this operation: once per write of the log, epoch file and snapshot. */
export function isPlainFlush(operation: DiskOperation, path: string): boolean {
  if (operation === "rename") return /Epoch$|\/snapshot\.\w+$/.test(path);
  return operation === "write" && path.includes("/log.");
}

let isPlain = false;
let isPatched = false;

/** Runs `script` without the leases, which have no option. Runs must not overlap. */
export async function withoutLeases<T>(script: () => Promise<T>): Promise<T> {
  // The patch stays, because each change of a prototype makes V8 discard the optimized code that depends on it.
  if (!isPatched) patch();
  isPlain = isPatched = true;
  try {
    return await script();
  } finally {
    isPlain = false;
  }
}

function patch(): void {
  const { active } = SessionLeases.prototype;
  const { hasContactSince } = QuorumContact.prototype;
  const { startServer } = PeerContext.prototype;
  const { lease } = ClientRelay.prototype;
  PeerContext.prototype.startServer = function (this: PeerContext, role, extra) {
    const server = startServer.call(this, role, extra);
    if (isPlain) server.sessions.allowExpiry(Number.POSITIVE_INFINITY);
    return server;
  };
  ClientRelay.prototype.lease = function (this: ClientRelay, query) {
    if (!isPlain) lease.call(this, query);
  };
  SessionLeases.prototype.active = function (this: SessionLeases, session) {
    if (!isPlain) active.call(this, session);
  };
  QuorumContact.prototype.hasContactSince = function (this: QuorumContact, sinceMs, asking) {
    return hasContactSince.call(this, isPlain ? Number.NEGATIVE_INFINITY : sinceMs, asking);
  };
}
