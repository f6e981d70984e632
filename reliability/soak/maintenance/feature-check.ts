import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../../src/client/index.ts";
import { until } from "../../../test/support/until.ts";
import { DEADLINE_MS, type Installation } from "../installation.ts";

/** What the checks of all features share. The clients stay for the whole run. */
export interface Site {
  readonly installation: Installation;
  readonly admin: Client;
  readonly apps: readonly [Client, Client];
  /** Whether all members run Apache ZooKeeper at times. */
  readonly usesApache: boolean;
  /** Ends the background work. */
  readonly signal: AbortSignal;
}

/** An event that has just ended. */
export interface PastEvent {
  readonly name: string;
  /** The members that have lost their history for a reason that the manual states. */
  readonly withoutHistory: ReadonlySet<number>;
  /** The members whose disk is gone, and with it the authors of their clients' changes. */
  readonly lostDisks: ReadonlySet<number>;
}

/** Uses one feature throughout the maintenance. */
export interface FeatureCheck {
  before?(eventName: string): Promise<void>;
  /** Resolves with whatever is wrong. */
  after(event: PastEvent): Promise<string[]>;
}

export type StartCheck = (site: Site) => Promise<FeatureCheck>;

/** Runs `step` again and again until the run ends. A failed step is repeated, as an application would repeat it. */
export function repeat(signal: AbortSignal, pauseMs: number, step: () => Promise<unknown>): void {
  void (async () => {
    while (!signal.aborted) {
      await step().catch(() => undefined);
      await sleep(pauseMs);
    }
  })();
}

/** Resolves with no finding as soon as the condition holds, and with `finding` if it does not within the deadline. */
export function expectSoon(finding: string, holds: () => boolean | Promise<boolean>): Promise<string[]> {
  return until(finding, holds, DEADLINE_MS / 3).then(
    () => [],
    () => [finding],
  );
}

/** Resolves with "OK", or with the code of the call's error. */
export function outcomeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "OK",
    (error) => error.code ?? error.name,
  );
}

export function jsonLines<T>(text: string): T[] {
  return text.split("\n").flatMap((line) => (line.startsWith("{") ? [JSON.parse(line) as T] : []));
}
