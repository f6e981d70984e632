import { text } from "node:stream/consumers";
import { describe, expect, test, vi } from "vitest";
import { CREATOR_ACL, OPEN_ACL, op, parseAcl } from "../../../src/client/index.ts";
import { CHANGES_MAX } from "../../../src/server/admin/change-feed.ts";
import { localClient, startWithAdmin } from "../../support/servers/admin-server.ts";
import { until } from "../../support/until.ts";

describe("the dashboard's plugin", () => {
  test("is loaded once, and only by a request for it", async () => {
    const dashboard = vi.fn(async () => async () => {});
    const { http } = await startWithAdmin({}, { dashboard });
    for (const path of ["/commands/ruok", "/health/live", "/health/ready"])
      expect((await http(path)).status).toBe(200);
    expect(dashboard).not.toHaveBeenCalled();
    const [missing] = await Promise.all([http("/a"), http("/b")]);
    expect(await missing.json()).toEqual({ error: "Not found: /a; the commands are below /commands" });
    expect(dashboard).toHaveBeenCalledOnce();
  });

  test("receives request bodies, and can be turned off", async () => {
    const post = { method: "POST", headers: { "Content-Type": "application/json" }, body: '{"a":1}' };
    expect(await (await (await startWithAdmin()).http("/echo", post)).json()).toEqual({ a: 1 });
    const off = await startWithAdmin({ "admin.dashboard": "off" });
    expect((await off.http("/echo", post)).status).toBe(404);
  });

  test("runs commands, but none that needs authorisation", async () => {
    const { host } = await (await startWithAdmin()).visit();
    expect(JSON.parse(await host.command("settings")).settings.length).toBeGreaterThan(100);
    expect(JSON.parse(await host.command("timeline")).events[0]).toMatchObject({ id: 1, kind: "start" });
    expect(await host.command("timeline?after=1")).not.toContain('"start"');
    expect(await host.command("history?after=x")).toContain("must be a whole number");
    expect(await host.command("snapshot")).toContain("Auth info is missing");
    await expect(host.command("../x")).rejects.toThrow("Unknown command");
  });
});

describe("an in-process connection", () => {
  test("has the browser's address, and carries large values", async () => {
    const { visit } = await startWithAdmin({ "IPAuthenticationProvider.usexforwardedfor": "true" });
    const office = await localClient(await visit({ "X-Forwarded-For": "192.0.2.7" }));
    const data = Buffer.alloc(1_000_000, "menagerie");
    await office.create("/office", { data, acl: parseAcl("ip:192.0.2.0/24:r") });
    for (const got of await Promise.all([1, 2, 3].map(() => office.get("/office"))))
      expect(data.equals(got.data!)).toBe(true);
    await expect((await localClient(await visit())).get("/office")).rejects.toMatchObject({ code: "NOAUTH" });
  });

  test("applies the four-letter word whitelist, and counts against maxClientCnxns", async () => {
    const { visit, server } = await startWithAdmin({ maxClientCnxns: "1" });
    const { host, caller } = await visit();
    const allClosed = () =>
      until("it is closed", () => server.view.statistics().aliveConnections === 0, 20_000);
    const first = host.connect(caller);
    expect(() => host.connect(caller)).toThrow("maxClientCnxns = 1");
    first.destroy();
    await allClosed();
    expect(await text(host.connect(caller).end("srvr"))).toContain("Mode: standalone");
    await allClosed();
    expect(await text(host.connect(caller).end("dump"))).toContain("not in the whitelist");
  });

  test("is rejected at an address where the server accepts no clients", async () => {
    const { host, caller } = await (await startWithAdmin()).visit();
    expect(() => host.connect({ ...caller, localAddress: "192.0.2.1" })).toThrow(
      "accepts no clients at 192.0.2.1",
    );
  });

  test("is subject to enforce.auth, also for changes", async () => {
    const { visit } = await startWithAdmin({
      "enforce.auth.enabled": "true",
      "enforce.auth.schemes": "digest",
    });
    const seen = await visit();
    const anonymous = await localClient(seen);
    const user = await localClient(seen);
    await user.addAuth("digest", "ann:ann-s3cr3t");
    expect(seen.host.changes(String(user.session!.id))).toBeDefined();
    expect(seen.host.changes(String(anonymous.session!.id))).toBeUndefined();
    await expect(anonymous.get("/")).rejects.toThrow();
  });
});

describe("the recent changes", () => {
  test("are those that the session may read, from the first call on", async () => {
    const { visit, client } = await startWithAdmin();
    const seen = await visit();
    const reader = String((await localClient(seen)).session!.id);
    const writer = await client({ auth: [{ scheme: "digest", auth: "ann:ann-s3cr3t" }] });
    const session = String(writer.session!.id);
    expect(seen.host.changes(session)).toBeUndefined();
    await writer.create("/before");
    expect(seen.host.changes(reader)!.changes).toEqual([]);
    await writer.multi([
      op.create("/a"),
      op.create("/secret", { acl: CREATOR_ACL }),
      op.create("/closed-later"),
    ]);
    await writer.delete("/secret");
    await writer.setAcl("/closed-later", CREATOR_ACL);
    await expect(writer.multi([op.create("/failed"), op.delete("/none")])).rejects.toThrow();
    const { mzxid, mtime } = await writer.set("/a", "x");
    await writer.setAcl("/a", OPEN_ACL);
    await writer.create("/e", { mode: "ephemeral" });
    await writer.close();
    const { changes, cursor } = seen.host.changes(reader)!;
    expect(changes.map(({ kind, path }) => `${kind} ${path}`)).toEqual([
      "created /a",
      "dataChanged /a",
      "aclChanged /a",
      "created /e",
      "deleted /e",
    ]);
    expect(changes[1]).toMatchObject({ zxid: `0x${mzxid.toString(16)}`, time: mtime, session });
    expect(seen.host.changes(reader, cursor)).toEqual({ changes: [], cursor, hasGap: false });
  });

  test("are bounded, and report the gap", async () => {
    const seen = await (await startWithAdmin()).visit();
    const zk = await localClient(seen);
    const { cursor } = seen.host.changes(String(zk.session!.id))!;
    await zk.multi(Array.from({ length: CHANGES_MAX + 1 }, (_, at) => op.create(`/n${at}`)));
    const { changes, hasGap } = seen.host.changes(String(zk.session!.id), cursor)!;
    expect([changes.length, changes[0]!.path, hasGap]).toEqual([CHANGES_MAX, "/n1", true]);
  });
});
