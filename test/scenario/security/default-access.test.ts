// Who gets earlier values, and znodes over HTTP. The shared harnesses admit everybody, so this file uses none of them.
import { describe, expect, onTestFinished, test } from "vitest";
import { sendHistoryQuery } from "../../../src/client/feed/send-history-query.ts";
import { type Client, type ConnectOptions, connect, parseAcl } from "../../../src/client/index.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import type { HistoryQuery } from "../../../src/protocol/history.ts";
import { nodeClock } from "../../../src/server/node-ports.ts";
import { SILENT_LOG, startServer } from "../../../src/server/start-server.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";

const ALL_CLIENTS = { "history.admitAllClients": "true" };
const SESSION_TIMEOUT_MAX_MS = 600_000;
const login = (auth: string): ConnectOptions => ({ auth: [{ scheme: "digest", auth }] });

/** A server whose administrator is `root:pw`. */
async function start(entries: Record<string, string> = {}) {
  let aheadMs = 0;
  const now = () => ({ ...nodeClock.now(), wallMs: nodeClock.now().wallMs + aheadMs });
  const config = configFromEntries({
    dataDir: "/data",
    preAllocSize: "16",
    clientPort: "0",
    clientPortAddress: "127.0.0.1",
    maxSessionTimeout: String(SESSION_TIMEOUT_MAX_MS),
    "admin.enableServer": "true",
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": "0",
    ...entries,
  });
  const server = await startServer(config, { disk: new MemoryDisk(), log: SILENT_LOG, clock: { now } });
  onTestFinished(() => server.close());
  await server.ready();
  const address = `127.0.0.1:${server.clientPort}`;
  const client = async (options?: ConnectOptions) => {
    const zk = await connect(address, options);
    onTestFinished(() => zk.close());
    return zk;
  };
  const root = await client(login("root:pw"));
  await root.setAcl("/", parseAcl("auth::cdrwa,world:anyone:cdrw"));
  return {
    root,
    client,
    run: (line: string) => runMenagerie([...line.split(" "), "--server", address]),
    page: (headers?: Record<string, string>) => new DashboardCaller(server.adminPort!, headers),
    http: (path: string, init?: RequestInit) => fetch(`http://127.0.0.1:${server.adminPort}${path}`, init),
    advanceClock: (ms: number) => void (aheadMs += ms),
  };
}

async function storeAndRemove(zk: Client, path: string): Promise<void> {
  await zk.create(path, { data: "s3cr3t", parents: true });
  await zk.set(path, "replaced");
  await zk.delete(path);
}

/** The lines of a query as text, or the code of its error. */
async function historyOf(zk: Client, query: HistoryQuery): Promise<string> {
  let text = "";
  try {
    for await (const line of sendHistoryQuery(zk, query)) text += JSON.stringify(line);
  } catch (error) {
    return (error as { code: string }).code;
  }
  return text;
}

async function firstEvent(zk: Client, path: string) {
  for await (const event of zk.changes(path, { from: 0 })) return event;
  return undefined;
}

describe("earlier values", () => {
  test.each(["history /db", "get /db --at 0x3", "diff /db --from 0x3", "undo /db --yes"])(
    "`%s` needs an administrator, and names the next steps",
    async (line) => {
      const { root, run } = await start();
      await storeAndRemove(root, "/db");
      for (const flags of ["", " --auth root:made-up"]) {
        const { code, out, err } = await run(line + flags);
        expect({ code, out }).toEqual({ code: 1, out: "" });
        expect(err).toMatch(/need an administrator.*init-admin.*history\.admitAllClients/);
      }
      expect((await run(`${line} --auth root:pw`)).out).toMatch(/s3cr3t|replaced/);
    },
  );

  test("a login that an open ACL of the root admits is no administrator", async () => {
    const { root } = await start();
    await root.setAcl("/", parseAcl("world:anyone:cdrwa"));
    expect(await historyOf(root, { queryType: "changes", path: "/" })).toBe("NOAUTH");
  });

  test.each([
    [{}, false],
    [ALL_CLIENTS, true],
  ])("with %j, other clients get changes beyond maxSessionTimeout: %s", async (entries, isOpen) => {
    const { root, client, page, advanceClock } = await start({ "admin.httpApi": "readOnly", ...entries });
    const [stranger, visitor, operator] = [await client(), page(), page()];
    await operator.signIn({ user: "root", password: "pw" });
    const live = async (caller: DashboardCaller) =>
      JSON.stringify(await caller.call("changes", { values: "include" })).includes(btoa("s3cr3t"));
    // This starts the recording.
    await live(visitor);
    await storeAndRemove(root, "/db");

    advanceClock(SESSION_TIMEOUT_MAX_MS / 2);
    expect(await firstEvent(stranger, "/db")).toMatchObject({ kind: "created" });
    expect(await live(visitor)).toBe(true);

    advanceClock(SESSION_TIMEOUT_MAX_MS);
    const reset = { kind: "reset", reason: expect.stringMatching(/administrator.*admitAllClients/) };
    expect(await firstEvent(stranger, "/db")).toMatchObject(isOpen ? { kind: "created" } : reset);
    expect(await firstEvent(root, "/db")).toMatchObject({ kind: "created" });
    expect([await live(visitor), await live(operator)]).toEqual([isOpen, true]);
    const isTold = async (caller: DashboardCaller) => (await caller.call("changes", {})).hidesOlder === true;
    expect([await isTold(visitor), await isTold(operator)]).toEqual([!isOpen, false]);
  });

  test("a reader that has missed nothing resumes from an old position without a reset", async () => {
    const { root, client, advanceClock } = await start();
    await storeAndRemove(root, "/other");
    advanceClock(2 * SESSION_TIMEOUT_MAX_MS);
    await root.create("/new");
    expect(await firstEvent(await client(), "/new")).toMatchObject({ kind: "created" });
  });

  test("a deleted znode is hidden from those who may not read its nearest existing ancestor", async () => {
    const { root, client } = await start(ALL_CLIENTS);
    const [stranger, ann] = [await client(), await client(login("ann:pw"))];
    await storeAndRemove(root, "/vault/old/key");
    await root.delete("/vault/old");
    const { stat } = await root.create("/vault/open", { data: "public" });
    const seenBy = async (zk: Client) => [
      (await historyOf(zk, { queryType: "changes", path: "/vault/old/key" })).includes("s3cr3t"),
      (await historyOf(zk, { queryType: "state", path: "/vault/old/key", at: `${stat.czxid - 4}` })).includes(
        "s3cr3t",
      ),
      (await firstEvent(zk, "/vault/old/key"))?.kind === "created",
    ];
    expect(await seenBy(stranger)).toEqual([true, true, true]);
    await ann.setAcl("/vault", parseAcl("auth::cdrwa"));
    expect(await seenBy(stranger)).toEqual([false, false, false]);
    expect(await seenBy(ann)).toEqual([true, true, true]);

    // An existing znode depends only on its own ACL, and its reader still learns of its deletion.
    expect(await historyOf(stranger, { queryType: "changes", path: "/vault/open" })).toContain("public");
    const feed = stranger.changes("/vault/open", { from: 0 });
    await feed.next();
    await ann.delete("/vault/open");
    expect((await feed.next()).value).toMatchObject({ kind: "deleted" });
    await feed.return?.();
  });

  test.each([
    ["subtree /team read=digest:ann:Ps11f8d5LQmpkXdHJn/KkZ+qgqY=", ALL_CLIENTS, true],
    ["subtree /team block", ALL_CLIENTS, true],
    ["subtree /team read=sasl:ann --report-only", ALL_CLIENTS, false],
    ["subtree /team write=sasl:ann", ALL_CLIENTS, false],
    ["subtree /team read=sasl:ann", {}, false],
  ])("removing the rule `%s` with %j warns that history opens: %s", async (rule, entries, warns) => {
    const { run } = await start(entries);
    expect(await run(`rule add ${rule} --auth root:pw`)).toMatchObject({ code: 0 });
    const { code, err } = await run("rule remove 0 --auth root:pw");
    expect([code, /also hid the history of \/team.*read=nobody/.test(err)]).toEqual([0, warns]);
  });
});

describe("the admin port", () => {
  const PROXY = { "x-forwarded-host": "zk.example" };
  const TRUST = { "admin.trustLocalCallers": "true" };
  const succeeds = (call: Promise<unknown>) =>
    call.then(
      () => true,
      () => false,
    );

  test.each<[Record<string, string>, Record<string, string>, string]>([
    [{}, {}, ""],
    [{}, { authorization: "digest root:made-up" }, ""],
    [{}, { authorization: "digest root:pw" }, "GET PUT"],
    [{ "admin.dashboard": "readOnly" }, {}, ""],
    [{ "admin.publishedOnLoopback": "true" }, {}, ""],
    [{ "admin.httpApi": "readOnly" }, {}, "GET view"],
    [{ "admin.httpApi": "on" }, {}, "GET PUT view"],
    [TRUST, {}, "GET PUT view edit"],
    [TRUST, PROXY, ""],
  ])("with %j, a caller with %j may: %j", async (entries, headers, expected) => {
    const { http, page } = await start(entries);
    const allowed = {
      GET: (await http("/v1/znodes/", { headers })).ok,
      PUT: (await http("/v1/znodes/a?raw", { method: "PUT", headers, body: "x" })).ok,
      view: await succeeds(page(headers).call("znode", { path: "/" })),
      edit: await succeeds(page(headers).signIn({ scheme: "none" })),
    };
    expect(
      Object.entries(allowed)
        .flatMap(([name, isAllowed]) => (isAllowed ? name : []))
        .join(" "),
    ).toBe(expected);
  });

  test("each refusal names the next steps, and an administrator signs in", async () => {
    const { http, page } = await start();
    const steps = /init-admin.*admin\.httpApi=readOnly/;
    for (const path of ["znodes/", "watch?path=/", "history/changes?path=/", "leases/a"])
      expect(await (await http(`/v1/${path}`)).text()).toMatch(steps);
    const visitor = page();
    await expect(visitor.pieces("children", { path: "/" })).rejects.toThrow(steps);
    await expect(visitor.signIn({ user: "ann", password: "made-up" })).rejects.toThrow("UNPROVEN");
    await visitor.signIn({ user: "root", password: "pw" });
    expect(JSON.stringify(await visitor.pieces("children", { path: "/" }))).toContain("zookeeper");
  });

  test("probes and monitoring need no login", async () => {
    const { http, page } = await start();
    const paths = ["/health/ready", "/commands/ruok", "/commands/mntr", "/metrics", "/v1/openapi.json"];
    for (const path of paths) expect([path, (await http(path)).status]).toEqual([path, 200]);
    for (const name of ["overview", "sessions", "traffic", "metrics", "settings"] as const)
      await expect(page().call(name), name).resolves.toBeDefined();
  });
});
