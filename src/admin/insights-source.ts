import type { AdminCredential } from "./admin-view.ts";
import type { EndSessionOutcome, HttpCaller } from "./dashboard-host.ts";
import type {
  Author,
  DiskSpace,
  LoadedTrust,
  LoadSample,
  MemberLocation,
  OwnProblems,
  SettingInfo,
  TimelineEvent,
} from "./insights.ts";
import type { TopTraffic } from "./top-traffic.ts";

/** The caller of a command. A member of the ensemble sees everything, and filters it for its own caller. */
export type CommandViewer =
  "member" | { readonly caller: HttpCaller; readonly credential: AdminCredential | null };

/** The source of the responses in `insights.ts`, whose types the browser also uses. */
export interface Insights {
  /** The recent events, oldest first. */
  timeline(): readonly TimelineEvent[];
  disks(): Promise<readonly DiskSpace[]>;
  problems(): OwnProblems;
  trust?(): LoadedTrust;
  /** The samples of the last hour, oldest first. */
  loadSamples(): readonly LoadSample[];
  settings(): readonly SettingInfo[];
  /** The server's notices about its configuration at startup. */
  notices(): readonly { readonly level: string; readonly key: string | null; readonly message: string }[];
  /** Empty on a standalone server. */
  members(): readonly MemberLocation[];
  /** The `limit` top clients, sessions and paths by each measure, as far as the viewer may see them. */
  topTraffic(limit: number, viewer: CommandViewer): TopTraffic;
  /** Looks up the sessions that wrote the txns with these zxids. The result has the known ones, by session. */
  authors(writes: readonly (readonly [session: string, zxid: string])[]): Promise<Record<string, Author>>;
  /** A `RulesReport` and a list of `SubtreeWriters`, each as JSON text. */
  ruleReports(): { readonly rules: string; readonly writers: string };
  /** Ends a session, given in hexadecimal. The caller must have been authorised. */
  endSession(id: string, caller: HttpCaller): Promise<Exclude<EndSessionOutcome, "denied">>;
}
