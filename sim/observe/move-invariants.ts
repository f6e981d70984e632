import { SessionMover } from "../../src/client/move/session-mover.ts";
import { SessionMoves } from "../../src/core/pipeline/move/session-moves.ts";
import { ProxiedSession } from "../../src/proxy/proxied-session.ts";

let isPatched = false;

/** Makes the state machines of moves and of the proxy check their invariants after every step, in this process. */
export function checkMoveInvariants(): void {
  if (isPatched) return;
  isPatched = true;
  checkAfter(SessionMover.prototype, "takeReady");
  checkAfter(SessionMoves.prototype, "resume");
  for (const step of ["fromClient", "fromServer", "clientClosed", "drain"] as const)
    checkAfter(ProxiedSession.prototype, step);
}

function checkAfter<T extends { checkInvariants(): void }>(prototype: T, name: keyof T): void {
  const step = prototype[name] as (...args: unknown[]) => unknown;
  prototype[name] = function (this: T, ...args: unknown[]) {
    const result = step.apply(this, args);
    this.checkInvariants();
    return result;
  } as T[keyof T];
}
