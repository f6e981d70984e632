import { setTimeout as sleep } from "node:timers/promises";
import type { Client } from "../../src/client/index.ts";
import { until } from "../../test/support/until.ts";
import { saveJson } from "../reports/files.ts";
import { MIB } from "../reports/report.ts";
import { DEADLINE_MS, DISK_BYTES, Installation } from "./installation.ts";
import { diskBytesOf } from "./measure.ts";
import { type Month, Year, type YearSize } from "./year.ts";

/** What a soak measured. It is stored as run.json. */
export interface Soak {
  readonly months: Month[];
  readonly findings: Record<"requests" | "programs" | "leftovers" | "digests", string[]>;
}

const NOT_RUN = "the check did not run";
/** What is left of the first certificates. They are renewed once everything has started with them. */
const VALID_MS = 120_000;
const SESSION = { sessionTimeoutMs: 40_000 };

/** Runs an accelerated year, and stores the measurements and the logs in the folder. */
export async function runSoak(size: YearSize, folder: string): Promise<void> {
  const soak: Soak = {
    months: [],
    findings: { requests: [], programs: [], leftovers: [NOT_RUN], digests: [NOT_RUN] },
  };
  const installation = new Installation();
  const clients: Client[] = [];
  try {
    await installation.start(VALID_MS);
    for (const _ of ["resident", "watcher"])
      clients.push(await installation.connect(installation.members[0]!, "app", SESSION));
    const [resident, watcher] = clients as [Client, Client];
    await installation.renewCertificates();
    const year = new Year(installation, size, resident);
    await year.setIdleWatches(watcher);
    let following = ["export", "cache", "service"];
    for (let month = 1; month <= size.months; month++) {
      if (month === Math.ceil(size.months * 0.75))
        await sleep(Math.max(0, installation.expiryMs - Date.now()));
      soak.months.push(await year.runMonth());
      const stale = await year.staleProgramsIn(month, following);
      soak.findings.programs.push(...stale.map((name) => `${name} is out of date from month ${month}`));
      following = following.filter((name) => !stale.includes(name));
      saveJson(folder, "run", soak);
      console.log(`month ${month} has ended`);
    }
    soak.findings.leftovers = await leftoversOf(resident);
    soak.findings.digests = await mismatchesOf(installation);
  } catch (error) {
    soak.findings.requests.push(`the run ended in month ${soak.months.length + 1}: ${error}`);
  } finally {
    for (const member of installation.setup?.members ?? []) {
      if (!member.isRunning)
        soak.findings.requests.push(
          `server ${member.sid} has exited, and a disk has ${Math.max(0, Math.round((DISK_BYTES - diskBytesOf(installation)) / MIB))} MiB free`,
        );
    }
    installation.saveLogs(folder);
    saveJson(folder, "run", soak);
    await installation.dispose();
    await Promise.all(clients.map((client) => client.close({ session: "keep" })));
  }
}

/** The visitors' znodes end with their sessions, their TTLs and their last children. */
async function leftoversOf(resident: Client): Promise<string[]> {
  const count = () => resident.countDescendants("/soak");
  const isEmpty = await until("no znode remains", async () => (await count()) === 0, DEADLINE_MS).catch(
    () => false,
  );
  return isEmpty ? [] : [`${await count()} znodes remain`];
}

async function mismatchesOf({ members }: Installation): Promise<string[]> {
  const counts = await Promise.all(members.map((member) => member.monitored("zk_digest_mismatches_count")));
  return members.flatMap(({ sid }, at) => (counts[at] === "0" ? [] : `server ${sid} counts ${counts[at]}`));
}
