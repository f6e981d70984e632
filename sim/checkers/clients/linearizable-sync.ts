import { OpCode } from "../../../src/protocol/opcode.ts";
import type { Checker, Facts, Observation } from "../../observe/observation.ts";
import { show } from "../../observe/txn-history.ts";

/** S28: a server that replies to a sync has applied every write that was acknowledged before the sync was sent. */
export class LinearizableSync implements Checker {
  readonly name = "linearizable-sync";
  readonly kinds = ["replied"] as const;

  see(seen: Observation, { history }: Facts): string | undefined {
    if (seen.kind !== "replied") return undefined;
    const { op, err, zxid, acknowledgedBefore } = seen.reply;
    if (op !== OpCode.sync || err !== 0 || zxid >= acknowledgedBefore) return undefined;
    if (history.isRestoredSince(zxid)) return undefined;
    return (
      `server ${seen.server} answers a sync of ${seen.client} as of ${show(zxid)}, ` +
      `although ${show(acknowledgedBefore)} was acknowledged before it was sent`
    );
  }
}
