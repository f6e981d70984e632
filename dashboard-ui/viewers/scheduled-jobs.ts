import { dateAndTime, duration, plural } from "../values/format.ts";
import { childOf, nameOf } from "../values/paths.ts";
import { type Cell, first, type ZnodeViewer } from "./viewer.ts";

const OUTCOMES: Readonly<Record<string, Cell>> = {
  running: { text: "Running", tone: "good" },
  succeeded: { text: "Succeeded", tone: "good" },
  failed: { text: "Failed", tone: "bad" },
  ended: { text: "Ended", tone: "plain" },
  lost: { text: "Lost", tone: "bad" },
};

/** The last run of a `ScheduledJob`, or of each job below a parent with a name such as `jobs`. */
export const scheduledJobs: ZnodeViewer = {
  title: "Scheduled jobs",
  matches: ({ path, children }) =>
    children.includes("last-run") || (children.length > 0 && /job|cron|schedul/i.test(nameOf(path))),
  async load({ path, children }, reader) {
    const isOneJob = children.includes("last-run");
    const prefixes = isOneJob ? [""] : first(children).map((name) => `${name}/`);
    // The lock is read on both sides of the record, so a run that starts or ends meanwhile does not look lost.
    const read = async (name: string) => {
      const znodes = await reader.read(
        path,
        prefixes.map((prefix) => prefix + name),
      );
      return new Map(znodes.map((znode) => [znode.name.slice(0, -name.length), znode]));
    };
    const locksBefore = await read("running");
    const records = await read("last-run");
    const locks = new Map([...locksBefore, ...(await read("running"))]);
    const skips = await read("last-skip");
    const rows = [...records].flatMap(
      ([
        prefix,
        {
          json: { run },
        },
      ]): Cell[][] => {
        if (typeof run?.dueMs !== "number") return [];
        const job = isOneJob ? path : childOf(path, prefix.slice(0, -1));
        const lock = run.outcome === "running" ? locks.get(prefix) : undefined;
        const outcome = run.outcome === "running" && lock === undefined ? "lost" : String(run.outcome);
        const skippedMs = skips.get(prefix)?.json.dueMs;
        return [
          [
            { text: nameOf(job), path: job },
            Object.hasOwn(OUTCOMES, outcome) ? OUTCOMES[outcome]! : outcome,
            dateAndTime(run.dueMs),
            lock === undefined ? String(run.identifier) : { session: lock.stat.owner },
            run.endedAtMs === undefined ? "" : duration(run.endedAtMs - run.startedAtMs),
            [run.error, skippedMs && `Last overlap: ${dateAndTime(skippedMs)}`].filter(Boolean).join(". "),
          ],
        ];
      },
    );
    return {
      summary: plural(rows.length, "job"),
      columns: ["Job", "Last run", "Due", "Machine", "Took", "Problems"],
      total: isOneJob || children.length === prefixes.length ? rows.length : children.length,
      rows,
    };
  },
};
