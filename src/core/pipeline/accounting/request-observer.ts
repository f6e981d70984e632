import type { Zxid } from "../../../protocol/zxid.ts";
import type { LogEntry } from "../../ready.ts";
import type { Request } from "../connections/connection.ts";

/** The points of the pipeline at which a request is reported (docs/reference/logs-and-traces.md). */
export type PipelinePoint = "receive" | "forward" | "order" | "commit" | "apply" | "reply";

/**
 * Lets the host trace requests. It is called in the middle of a step, so that the host can read an exact time. It must
 * not throw, change or keep what it is given, or call the machine: nothing that the core decides may depend on it.
 */
export interface RequestObserver {
  reached(point: PipelinePoint, request: Request): void;
  /** A proposal was handed to this server's log. */
  proposed(entry: LogEntry): void;
  /** All txns up to `zxid` are on this server's disk. */
  persisted(zxid: Zxid): void;
  /** On a leader: the follower `sid` has all txns up to `zxid` on its disk. */
  acknowledged(sid: number, zxid: Zxid): void;
}
