import { type Client, connect } from "../../../src/client/index.ts";
import type { DrilledProduct } from "../../drills/products.ts";
import { saveJson } from "../../reports/files.ts";
import { DEADLINE_MS, Installation } from "../installation.ts";
import { checkAccess, checkExpiry } from "./access-checks.ts";
import { checkBackups } from "./backup-check.ts";
import { type Event, Operator } from "./events.ts";
import type { FeatureCheck, Site, StartCheck } from "./feature-check.ts";
import { checkAuthors, checkFeed, checkRedactions, checkUndo } from "./history-checks.ts";
import { checkExport, checkHealth, checkProxy } from "./program-checks.ts";
import { checkRecipes } from "./recipe-check.ts";
import { SteadyLoad } from "./steady-load.ts";

export interface Maintenance {
  /** The part of the soak test, after which the stored findings and logs are named. */
  readonly part: string;
  /** The product with which the installation begins. */
  readonly origin: DrilledProduct;
  readonly events: Readonly<Record<string, Event>>;
}

/** What was found after each event, by its name. */
export type MaintenanceFindings = Record<string, string[]>;

/** These can begin while the servers are Apache's. */
const COMMON_CHECKS: readonly StartCheck[] = [checkExpiry, checkUndo, checkRecipes, checkProxy, checkExport];
const MENAGERIE_CHECKS: readonly StartCheck[] = [
  checkAccess,
  checkBackups,
  checkAuthors,
  checkRedactions,
  checkFeed,
  checkHealth,
];
const NOT_RUN = "the event did not end";
const SESSION = { sessionTimeoutMs: 40_000, connectDeadlineMs: DEADLINE_MS };

/**
 * Takes the ensemble of `init` through routine maintenance while all features are in use, and checks each of them after
 * each event. The intervals are those of `init`, because frequent backups would hide a hole.
 */
export async function runMaintenance({ part, origin, events }: Maintenance, folder: string): Promise<void> {
  const findings: MaintenanceFindings = Object.fromEntries(
    Object.keys(events).map((name) => [name, [NOT_RUN]]),
  );
  const installation = new Installation();
  const ending = new AbortController();
  const clients: Client[] = [];
  try {
    await installation.startForMaintenance(origin);
    for (const name of ["admin", "app", "app"])
      clients.push(
        await connect(installation.allAddresses, { tls: installation.setup.pemOf(name), ...SESSION }),
      );
    const [admin, ...apps] = clients as [Client, Client, Client];
    const usesApache = origin.kind !== "menagerie";
    const site: Site = { installation, admin, apps, usesApache, signal: ending.signal };
    const load = await SteadyLoad.start(site);
    const checks: FeatureCheck[] = [load, checkSessions(clients)];
    for (const start of COMMON_CHECKS) checks.push(await start(site));
    const waiting = [...MENAGERIE_CHECKS];
    const operator = new Operator(installation, load);
    for (const [name, event] of Object.entries(events)) {
      if (installation.members.every(({ kind }) => kind === "menagerie"))
        for (const start of waiting.splice(0)) checks.push(await start(site));
      findings[name] = await runEvent(name, event, operator, checks);
      console.log(`${name} has ended with ${findings[name].length} findings`);
    }
  } catch (error) {
    Object.values(findings)
      .find(([first]) => first === NOT_RUN)!
      .push(String(error));
  } finally {
    ending.abort();
    installation.saveLogs(folder, `${part}-`);
    saveJson(folder, part, findings);
    await Promise.all(clients.map((client) => client.close({ session: "keep" })));
    await installation.dispose();
  }
}

async function runEvent(
  name: string,
  perform: Event,
  operator: Operator,
  checks: readonly FeatureCheck[],
): Promise<string[]> {
  for (const check of checks) await check.before?.(name);
  const { withoutHistory = [], lostDisks = [] } = await perform(operator);
  await operator.installation.untilServing();
  const event = {
    name,
    withoutHistory: new Set(withoutHistory.map(({ sid }) => sid)),
    lostDisks: new Set(lostDisks.map(({ sid }) => sid)),
  };
  // Together, the checks would exceed a server's limit of concurrent history queries.
  const findings: string[] = [];
  for (const check of checks) findings.push(...(await check.after(event)));
  return findings;
}

function checkSessions(clients: readonly Client[]): FeatureCheck {
  const idsNow = (): string => clients.map(({ session }) => session?.id).join();
  let ids = "";
  return {
    async before() {
      ids = idsNow();
    },
    after: async () => (ids === idsNow() ? [] : ["a session has ended"]),
  };
}
