import { ErrorCode } from "../../../src/protocol/error-code.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";

/** Every setData of the simulated clients is well-formed, so both mean that the session has another connection. */
const FENCED: readonly number[] = [ErrorCode.BADARGUMENTS, ErrorCode.SESSIONMOVED];

/** A connection that has lost its session to another one is closed. No client reconnects because of an error code. */
export class FencedConnection implements Checker {
  readonly name = "fenced-connection";
  readonly kinds = ["replied"] as const;
  /** The time of each connection's first rejection. Other replies may leave in the same turn. */
  readonly #fencedAtMs = new Map<number, number>();

  see(seen: Observation, { nowMs }: Facts): string | undefined {
    if (seen.kind !== "replied") return undefined;
    const { connection, op, err } = seen.reply;
    if (op !== OpCode.setData || !FENCED.includes(err)) return undefined;
    if ((this.#fencedAtMs.get(connection) ?? nowMs) < nowMs)
      return `server ${seen.server} keeps rejecting the writes of ${seen.client} with the code ${err}`;
    this.#fencedAtMs.set(connection, nowMs);
    return undefined;
  }
}
