import { shared } from "../base/pacing.ts";
import type { Client } from "../client/index.ts";
import { EnsembleMonitor } from "../monitor/ensemble-monitor.ts";
import { readSettings } from "../monitor/read-settings.ts";
import { SessionDirectory } from "../monitor/sessions/session-directory.ts";
import type { MemberSettings } from "../monitor/types.ts";
import { withRemarks } from "../monitor/unusual-settings.ts";
import { CallRejectedError } from "./failure.ts";
import { LIMITS } from "./limits.ts";
import { SignIn } from "./login/sign-in.ts";
import { Visitors } from "./login/visitors.ts";
import type { DashboardUser } from "./shared/api.ts";
import type { Caller, DashboardSite } from "./site.ts";
import type { Work } from "./work.ts";

/** What all calls of one dashboard share. */
export interface Services {
  readonly site: DashboardSite;
  readonly visitors: Visitors;
  readonly signIn: SignIn;
  readonly ensemble: EnsembleMonitor;
  readonly sessions: SessionDirectory;
  settings(): Promise<readonly MemberSettings[]>;
  /** Runs a walk through the tree, unless too many are running. */
  limitWalks<T>(walk: AsyncIterable<T>): AsyncIterable<T>;
  /** The same for a reading of applications. */
  limitReadings<T>(reading: AsyncIterable<T>): AsyncIterable<T>;
}

/** One call of a page. */
export interface PageCall extends Services {
  readonly caller: Caller;
  readonly token: string;
  readonly operator: DashboardUser | null;
  readonly isLocal: boolean;
  readonly work: Work;
  /** The body, checked against a row of `call-arguments.ts`. */
  validate<T>(table: { read(value: never, call: string): T }): T;
  /** The visitor's session. It is only opened for calls that need it. */
  client(): Promise<Client>;
}

/** Creates the services. None of them starts a timer or opens a connection before it is used. */
export function createServices(site: DashboardSite): Services {
  const visitors = new Visitors();
  const ensemble = new EnsembleMonitor({
    members: () => site.members(),
    samplingLog: site.isEmbedded ? undefined : site.log,
  });
  return {
    site,
    visitors,
    ensemble,
    signIn: new SignIn(visitors),
    sessions: new SessionDirectory(ensemble, () => visitors.sessionIds()),
    settings: shared(2000, async () =>
      withRemarks(await Promise.all((await ensemble.monitors()).map(readSettings))),
    ),
    limitWalks: limiter(LIMITS.walksMax, "searches, exports or deletions"),
    limitReadings: limiter(LIMITS.readingsMax, "readings of applications"),
  };
}

function limiter(max: number, what: string): Services["limitWalks"] {
  let running = 0;
  return async function* (walk) {
    if (running >= max)
      throw new CallRejectedError(
        "BUSY",
        `${running} ${what} are running, which is the limit. Try again later.`,
      );
    running++;
    try {
      yield* walk;
    } finally {
      running--;
    }
  };
}
