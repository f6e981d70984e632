import type { PlantedBug } from "../run/ensemble-run.ts";

/** A known kind of bug, planted to verify that the checkers detect it. */
export interface KnownBug extends PlantedBug {
  readonly name: string;
  /**
   * An Apache ZooKeeper issue, or the rule that the bug breaks: a section of docs/internals/protocol or a number from
   * quorum-protocol 8.
   */
  readonly source: string;
  /** The checkers that may be the first to detect the bug. */
  readonly detectedBy: readonly string[];
  /** The seed that is tried first, because one of those checkers has failed at it. */
  readonly seed: number;
}

/** The checkers that can detect a missed truncation. Which one fails first depends on the txns that follow. */
export const UNCUT = ["digest", "log-agreement", "contiguous-log", "votes", "ack-epoch"] as const;
