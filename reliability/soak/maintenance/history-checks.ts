// The features that need a member's earlier txns.
import type { Client } from "../../../src/client/index.ts";
import type { ServerProcess } from "../../../test/support/servers/server-process.ts";
import { expectSoon, type FeatureCheck, jsonLines, repeat, type Site } from "./feature-check.ts";

const SECRET = "leaked-value";
/** How a command says where a member's history begins. */
const REACH = /reaches back|begins|starts at/i;
/** A gap in the log may hide a later deletion, so `undo` does not choose, and prints a command for the one it sees. */
const OFFER_AT_GAP = /menagerie (undo .*?) --server .*are missing from the log/s;

interface Change {
  readonly path?: string;
  readonly users?: readonly string[];
}

/** Runs a command against one member, and resolves with all that it prints, also if it fails. */
function commandAt({ installation }: Site, { address }: ServerProcess, ...args: string[]) {
  return installation.setup.asAdmin(...args, "--server", address).then(
    (text) => ({ isOk: true, text }),
    ({ stdout, stderr }) => ({ isOk: false, text: `${stdout}${stderr}` }),
  );
}

async function findingsOf(
  { installation }: Site,
  check: (member: ServerProcess) => Promise<string[]>,
): Promise<string[]> {
  const all = installation.members.map(async (member) =>
    (await check(member)).map((finding) => `server ${member.sid}: ${finding}`),
  );
  return (await Promise.all(all)).flat();
}

/** A subtree is deleted before each event. A member that cannot undo that must say how far its history reaches. */
export async function checkUndo(site: Site): Promise<FeatureCheck> {
  const [app] = site.apps;
  return {
    async before(name) {
      await app.create(`/deleted-${name}`, { data: name });
      await app.delete(`/deleted-${name}`);
    },
    async after({ name, withoutHistory }) {
      const path = `/deleted-${name}`;
      const findings = await findingsOf(site, async (member) => {
        const { isOk, text } = await commandAt(site, member, "undo", path, "--dry-run");
        if (isOk || (withoutHistory.has(member.sid) && REACH.test(text))) return [];
        const offered = withoutHistory.has(member.sid) && OFFER_AT_GAP.exec(text)?.[1]?.split(" ");
        if (offered && (await commandAt(site, member, ...offered, "--dry-run")).isOk) return [];
        return [`undo fails: ${text.trim()}`];
      });
      const keeper = site.installation.members.find(({ sid }) => !withoutHistory.has(sid));
      if (keeper === undefined || findings.length > 0) return findings;
      await commandAt(site, keeper, "undo", path, "--yes");
      await app.sync();
      const restored = await app.get(path).catch(() => undefined);
      return String(restored?.data) === name ? [] : ["undo has not restored the value"];
    },
  };
}

/** Only the member that serves a client records its user, so each member serves one change before each event. */
export async function checkAuthors(site: Site): Promise<FeatureCheck> {
  const { installation } = site;
  let sids: number[] = [];
  return {
    async before(name) {
      sids = installation.members.map(({ sid }) => sid);
      await site.apps[0].create(`/authors-${name}`);
      for (const member of installation.members) {
        await using client = await installation.connect(member);
        await client.create(`/authors-${name}/${member.sid}`);
      }
    },
    after: ({ name, withoutHistory, lostDisks }) =>
      findingsOf(site, async (member) => {
        if (withoutHistory.has(member.sid)) return [];
        const { text } = await commandAt(site, member, "history", `/authors-${name}`, "-R", "--json");
        const changes = jsonLines<Change>(text);
        const hasAuthor = (sid: number): boolean =>
          changes.some(({ path, users }) => path === `/authors-${name}/${sid}` && users?.includes("CN=app"));
        const unknown = sids.filter((sid) => !lostDisks.has(sid) && !hasAuthor(sid));
        return unknown.map((sid) => `the author of a change through server ${sid} is unknown`);
      }),
  };
}

/** A value is redacted before each event, and must stay hidden from history and from the feed ever after. */
export async function checkRedactions(site: Site): Promise<FeatureCheck> {
  const [app] = site.apps;
  await app.create("/secrets");
  return {
    async before(name) {
      for (const [path, data] of [
        [`/secrets/${name}`, SECRET],
        [`/secrets/${name}-control`, `public ${name}`],
      ] as const) {
        await app.create(path, { data });
        await app.set(path, "replaced");
      }
      await site.installation.setup.asAdmin("cli", "redact", `/secrets/${name}`);
    },
    after: ({ name, withoutHistory }) =>
      findingsOf(site, async (member) => {
        const { text } = await commandAt(site, member, "history", "/secrets", "-R", "--json");
        if (text.includes(SECRET)) return ["history shows a redacted value"];
        const hasControl = withoutHistory.has(member.sid) || text.includes(`public ${name}`);
        return hasControl ? [] : ["history lacks the value that was not redacted"];
      }),
  };
}

/** One reader stays connected, and must see every change. Another resumes on each member from before the event. */
export async function checkFeed(site: Site): Promise<FeatureCheck> {
  const { admin, apps, installation, usesApache, signal } = site;
  const [writer, app] = apps;
  // Apache serves no feed, and only an administrator resumes one after more than maxSessionTimeout.
  const reader = usesApache ? admin : app;
  await writer.create("/fed");
  const findings: string[] = [];
  let lastId: string | undefined;
  let savedId: string;
  let version = 0;
  repeat(signal, 100, () => writer.set("/fed", "x"));
  repeat(signal, 100, async () => {
    for await (const event of reader.changes("/fed", { from: lastId ?? "state", signal })) {
      if (event.kind === "reset" && lastId !== undefined) findings.push("the connected reader was reset");
      if (event.kind === "dataChanged" && event.stat?.version !== version + 1)
        findings.push(`the connected reader went from version ${version} to ${event.stat?.version}`);
      if ("stat" in event && event.stat) version = event.stat.version;
      lastId = event.id;
    }
  });
  return {
    async before() {
      findings.push(...(await expectSoon("the connected reader has no event", () => lastId !== undefined)));
      savedId = lastId!;
    },
    async after({ withoutHistory }) {
      const { stat } = await writer.get("/fed");
      findings.push(...(await expectSoon("the connected reader lags", () => version >= stat.version)));
      const resumed = await findingsOf(site, async (member) => {
        // An event can take longer than maxSessionTimeout, beyond which only an administrator resumes.
        await using client = await installation.connect(member, "admin");
        const kind = await firstKind(client, savedId);
        const isRight = kind === "dataChanged" || (kind === "reset" && withoutHistory.has(member.sid));
        return isRight ? [] : [`a resumed feed begins with ${kind}`];
      });
      return [...findings.splice(0), ...resumed];
    },
  };
}

async function firstKind(client: Client, from: string): Promise<string | undefined> {
  for await (const { kind } of client.changes("/fed", { from })) return kind;
  return undefined;
}
