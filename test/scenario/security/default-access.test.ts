// Who gets earlier values, and znodes over HTTP.
import { describe, expect, test } from "vitest";
import { type Client, op, parseAcl } from "../../../src/client/index.ts";
import { markerOf, REDACTIONS_PATH } from "../../../src/core/access/redactions.ts";
import { TreeCache } from "../../../src/recipes/index.ts";
import type { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import {
  firstEvent,
  historyOf,
  login,
  OPEN_ROOT,
  SESSION_TIMEOUT_MAX_MS,
  start,
  storeAndRemove,
} from "../../support/security/default-server.ts";

const ALL_CLIENTS = { "history.admitAllClients": "true" };

describe("earlier values", () => {
  test.each(["history /db", "get /db --at 0x3", "diff /db --from 0x3", "undo /db --yes"])(
    "`%s` needs an administrator once there is one, and names the next steps",
    async (line) => {
      const { root, run } = await start(ALL_CLIENTS);
      await storeAndRemove(root, "/db");
      for (const flags of ["", " --auth root:made-up"]) {
        const { code, out, err } = await run(line + flags);
        expect({ code, out }).toEqual({ code: 1, out: "" });
        expect(err).toMatch(/need an administrator\. Log in as one.*history=CLIENT/);
      }
      expect((await run(`${line} --auth root:pw`)).out).toMatch(/s3cr3t|replaced/);
    },
  );

  test("a login that an open ACL of the root admits is no administrator", async () => {
    const { root, run } = await start({}, "world:anyone:cdrwa");
    expect((await run("history /")).err).toMatch(
      /`menagerie init-admin USER --server [\d.:]+`.*admitAllClients/,
    );
    expect(await historyOf(root, { queryType: "changes", path: "/" })).toBe("NOAUTH");
  });

  test.each([
    [{}, OPEN_ROOT, false],
    [ALL_CLIENTS, OPEN_ROOT, true],
    [ALL_CLIENTS, undefined, false],
  ])(
    "with %j and the root's ACL %s, other clients get changes beyond maxSessionTimeout: %s",
    async (entries, rootAcl, isOpen) => {
      const { root, client, page, advanceClock } = await start(
        { "admin.httpApi": "readOnly", ...entries },
        rootAcl,
      );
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
      const reset = { kind: "reset", reason: expect.stringMatching(/need an administrator/) };
      expect(await firstEvent(stranger, "/db")).toMatchObject(isOpen ? { kind: "created" } : reset);
      expect(await firstEvent(root, "/db")).toMatchObject({ kind: "created" });
      expect([await live(visitor), await live(operator)]).toEqual([isOpen, true]);
      const isTold = async (caller: DashboardCaller) =>
        (await caller.call("changes", {})).hidesOlder === true;
      expect([await isTold(visitor), await isTold(operator)]).toEqual([!isOpen, false]);
    },
  );

  test("a reader that has missed nothing resumes from an old position without a reset", async () => {
    const { root, client, advanceClock } = await start();
    await storeAndRemove(root, "/other");
    advanceClock(2 * SESSION_TIMEOUT_MAX_MS);
    await root.create("/new");
    expect(await firstEvent(await client(), "/new")).toMatchObject({ kind: "created" });
  });

  test("a deleted znode is hidden from those who may not read its nearest existing ancestor", async () => {
    const { root, client } = await start(ALL_CLIENTS, OPEN_ROOT);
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
    ["auth::cdrwa", OPEN_ROOT, true],
    ["auth::cdrwa,world:anyone:r", OPEN_ROOT, false],
    ["auth::cdrwa", undefined, false],
  ])(
    "`acl set %s` with the root's ACL %s warns that others still read the value: %s",
    async (acl, rootAcl, warns) => {
      const { root, run, page } = await start({}, rootAcl);
      await root.create("/db");
      const { code, err } = await run(`acl set /db ${acl} --auth root:pw`);
      const advice = /earlier values.*backup.*`menagerie init-admin USER --server [\d.:]+`/;
      expect([code, advice.test(err)]).toEqual([0, warns]);
      const operator = page();
      await operator.signIn({ user: "root", password: "pw" });
      expect((await operator.call("aclWarning", {})) !== null).toBe(rootAcl === OPEN_ROOT);
    },
  );

  test.each([
    [OPEN_ROOT, true],
    [undefined, false],
  ])(
    "with the root's ACL %s, other clients learn the paths of the redactions: %s",
    async (rootAcl, isOpen) => {
      const { root, client, run } = await start(ALL_CLIENTS, rootAcl);
      const stranger = await client();
      await root.create("/private-name", { data: "s3cr3t" });
      const marker = markerOf("/private-name");
      await root.multi([op.create(REDACTIONS_PATH), op.create(marker)]);
      const sees = (call: Promise<unknown>) =>
        call.then(
          (result) => JSON.stringify(result).includes("%2Fprivate-name"),
          (error) => (error.code === "NOAUTH" ? false : Promise.reject(error)),
        );
      const ways = (zk: Client, flags: string) => [
        zk.children(REDACTIONS_PATH),
        zk.exists(marker).then(() => marker),
        zk.multi([op.check(marker)]).then(() => marker),
        run(`ls -R ${REDACTIONS_PATH}${flags}`),
        run(`find ${REDACTIONS_PATH}${flags}`),
        run(`history / -R${flags}`),
        run(`tree ${REDACTIONS_PATH}${flags}`),
        run(`export ${REDACTIONS_PATH}${flags}`),
      ];
      expect(await Promise.all(ways(stranger, "").map(sees))).toEqual(Array(8).fill(isOpen));
      expect(await Promise.all(ways(root, " --auth root:pw").map(sees))).toEqual(Array(8).fill(true));
    },
  );

  test("a redaction changes nothing for a client that walks, caches or watches the whole tree", async () => {
    const { root, client, run } = await start();
    const stranger = await client();
    await root.create("/db", { data: "s3cr3t" });
    const walk = async () => {
      await using cache = await new TreeCache(stranger, "/").start();
      return [
        ...(await Promise.all(["ls -R /", "find /", "du /", "tree /"].map((line) => run(line)))),
        await Promise.all([root, stranger].map((zk) => zk.countDescendants("/"))),
        await stranger.children("/zookeeper"),
        cache.get(REDACTIONS_PATH),
      ];
    };
    const before = await walk();
    const watcher = await client();
    await using watch = await watcher.watch("/", { mode: "persistent-recursive" });
    await root.multi([op.create(REDACTIONS_PATH), op.create(markerOf("/db"))]);
    expect(await walk()).toEqual(before);
    await root.set("/db", "next");
    for await (const event of watch) {
      expect(event).toMatchObject({ path: "/db" });
      break;
    }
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
