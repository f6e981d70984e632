import { callable, integer, type OptionsOf, options } from "../base/arguments/index.ts";
import type { Log } from "../base/ports.ts";
import { settings, storage } from "./argument-schemas.ts";
import type { TestEntries } from "./test-settings.ts";

export const TEST_ENSEMBLE = options({
  /** The number of voting servers. Their ids start at 1, and the observers' ids follow. Default: 3. */
  size: integer({ from: 1, to: 9 }).default(3),
  /** The number of observers. Default: 0. */
  observers: integer({ from: 0, to: 9 }).default(0),
  /** "memory" keeps all data in memory. "disk" uses temporary directories, which `close` removes. Default: "memory". */
  storage,
  /**
   * Extra zoo.cfg settings for every server. They override the test defaults: tickTime 100, session timeouts of 1 to 60
   * s, syncLimit 5 (a partition is detected within 500 ms), TTL and container znodes checked every second, all
   * four-letter words enabled, history for all clients, quotas enforced, no AdminServer, and clients disconnected at
   * each election and with their server (leaderChange.holdTime 0). Only syncLimit detects a silent leader
   * (leaderChange.detectionTime 0). Default: none.
   */
  settings: settings.defaultText("none"),
  /** Returns a pino-compatible logger for the server with the given id. Default: nowhere. */
  log: callable<(sid: number) => Log>().defaultText("nowhere"),
});
/** Options for {@link startTestEnsemble}. */
export interface TestEnsembleOptions extends OptionsOf<typeof TEST_ENSEMBLE> {}

/** The zoo.cfg defaults of an ensemble member, which `settings` can override. */
const DEFAULTS: Readonly<Record<string, string>> = {
  tickTime: "100",
  initLimit: "100",
  syncLimit: "5",
  // Run the quorum protocol even if there is only one server.
  standaloneEnabled: "false",
  // Let observers look for a new leader without delay.
  "observer.election.DelayMs": "0",
  // Tests kill the leader to see how an application copes with a lost connection, as it must with Apache's servers.
  "leaderChange.holdTime": "0",
  // Tests choose by syncLimit how long a partitioned leader keeps its followers.
  "leaderChange.detectionTime": "0",
};

/** `tickTime` of the servers, ms. */
export function tickMsOf({ settings = {} }: TestEnsembleOptions): number {
  return Number(settings.tickTime ?? DEFAULTS.tickTime);
}

/** Returns a server's host name on the in-memory network. */
export function hostOf(sid: number): string {
  return `zk${sid}`;
}

/** Returns the configuration entries of one server. `ports` maps server ids to client ports on 127.0.0.1. */
export function ensembleEntriesOf(
  { size = 3, settings }: TestEnsembleOptions,
  dataDir: string,
  ports: ReadonlyMap<number, number>,
): TestEntries {
  const lines = [...ports].map(([sid, port]) => {
    const type = sid <= size ? "participant" : "observer";
    return [`server.${sid}`, `${hostOf(sid)}:2888:3888:${type};127.0.0.1:${port}`];
  });
  return {
    defaults: DEFAULTS,
    settings,
    fixed: { ...Object.fromEntries(lines), dataDir },
  };
}
