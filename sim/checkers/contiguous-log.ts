import { counterOf, epochOf, ZXID_ZERO } from "../../src/protocol/zxid.ts";
import type { Checker, Observation } from "../observe/observation.ts";
import { show } from "../observe/txn-history.ts";

/** S16: each record has the next zxid of its epoch, or starts a higher epoch. */
export class ContiguousLog implements Checker {
  readonly name = "contiguous-log";
  readonly kinds = ["logged"] as const;

  see(seen: Observation): string | undefined {
    if (seen.kind !== "logged") return undefined;
    const { zxid, previous = ZXID_ZERO } = seen;
    if (
      epochOf(zxid) === epochOf(previous) ? zxid === previous + 1 : zxid > previous && counterOf(zxid) === 1
    ) {
      return undefined;
    }
    return `server ${seen.server} logs ${show(zxid)} behind ${show(previous)}`;
  }
}
