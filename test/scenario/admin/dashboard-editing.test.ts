import { describe, expect, onTestFinished, test, vi } from "vitest";
import { CREATOR_ACL, formatAcl, op, parseAcl } from "../../../src/client/index.ts";
import { RANGE_SIZE } from "../../../src/dashboard/shared/api.ts";
import { copyOrMove } from "../../../src/dashboard/tree/copy.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

const AS_ANN = { auth: [{ scheme: "digest", auth: "ann:ann-s3cr3t" }] };

async function start(entries?: Record<string, string>) {
  const server = await startWithDashboard(entries);
  onTestFinished(() => server[Symbol.asyncDispose]());
  const api = new DashboardCaller(server.port);
  await api.signIn({ scheme: "none" });
  const zk = await server.client(AS_ANN);
  const seen = async (path: string) => {
    const { czxid, version } = (await api.call("znode", { path })).stat;
    return { path, czxid, version };
  };
  const copy = async (path: string, destination: string, mode = "copy", run = "write") =>
    (await api.pieces("copy", { ...(await seen(path)), destination, mode, run })).at(-1)!;
  const plan = async (given: { path: string; scope: string; from?: string }) => {
    const [choices] =
      given.from === undefined ? await api.pieces("restoreChoices", { path: given.path }) : [];
    const target = { ...given, asOf: choices?.asOf };
    const preview = (await api.pieces("restorePlan", target))[0]!;
    const { from, to, fingerprint } = preview;
    return { ...preview, apply: () => api.pieces("restore", { ...target, from, to, fingerprint }) };
  };
  const text = async (path: string) => String(Buffer.from((await zk.get(path)).data!));
  return { port: server.port, api, zk, seen, copy, plan, text };
}

describe("editing without a password", () => {
  test("is offered only on the dashboard's own machine, and obeys the ACLs", async () => {
    const { api, port, zk, seen } = await start();
    const elsewhere: Record<string, string>[] = [{ via: "1.1 proxy" }, { "x-forwarded-for": "192.0.2.1" }];
    for (const headers of elsewhere) {
      const remote = new DashboardCaller(port, headers);
      expect((await remote.call("about")).isLocal).toBe(false);
      await expect(remote.signIn({ scheme: "none" })).rejects.toThrow("UNPROVEN");
    }
    await zk.create("/ann", { acl: parseAcl("auth::cdrwa,world:anyone:r") });
    await expect(api.call("set", { ...(await seen("/ann")), data: "" })).rejects.toThrow("NOAUTH");
    for (const name of ["copy", "restorePlan", "restore", "setAclOfSubtree"] as const)
      await expect(new DashboardCaller(port).pieces(name, {})).rejects.toThrow("SIGNEDOUT");
  });

  test("is rejected by a server that requires authentication", async () => {
    await using server = await startWithDashboard({
      "enforce.auth.enabled": "true",
      "enforce.auth.schemes": "digest",
    });
    await expect(new DashboardCaller(server.port).signIn({ scheme: "none" })).rejects.toThrow(
      /AUTHFAILED|NOTADMITTED/,
    );
  });
});

describe("the table of children", () => {
  test("is served in ranges, and its filter covers all children and their decoded names", async () => {
    const { api, zk } = await start();
    await zk.create("/p");
    for (let start = 0; start <= RANGE_SIZE; start += 1000)
      await zk.multi(Array.from({ length: 1000 }, (_, at) => op.create(`/p/n${start + at}`)));
    await zk.create("/p/dubbo%3A%2F%2Fhost");
    const range = async (query: object) => {
      const pieces = await api.pieces("childRange", { path: "/p", ...query });
      return { names: pieces.flatMap(({ names }) => names), cursor: pieces.at(-1)!.cursor };
    };
    const first = await range({});
    const second = await range({ cursor: first.cursor });
    expect([first.names.length, second.names.length, second.cursor]).toEqual([RANGE_SIZE, 1001, null]);
    expect((await range({ filter: "DUBBO://" })).names).toEqual(["dubbo%3A%2F%2Fhost"]);
  });

  test("previews only text that the visitor may read", async () => {
    const { api, zk } = await start();
    await zk.create("/text", { data: "x".repeat(500), mode: "ephemeral" });
    await zk.create("/binary", { data: Buffer.from([0, 255]) });
    await zk.create("/admin", { data: "secret", acl: parseAcl("world:anyone:a") });
    await zk.create("/closed", { data: "secret", acl: CREATOR_ACL });
    expect(
      await api.call("childRows", { paths: ["/text", "/binary", "/admin", "/closed", "/no"] }),
    ).toMatchObject([
      { dataLength: 500, preview: "x".repeat(120), owner: String(zk.session!.id) },
      { preview: null },
      { preview: null },
      "NOAUTH",
      "NONODE",
    ]);
  });
});

describe("copy and move", () => {
  test("a move keeps data, ACLs and sequence numbers, and leaves ephemerals with their ancestors", async () => {
    const { zk, copy } = await start();
    await zk.createAll("/a/held/lock", { mode: "ephemeral" });
    await zk.create("/a/binary", { data: Buffer.from([0, 255]), acl: parseAcl("world:anyone:ra") });
    await zk.createAll("/a/queue/job-0000000007", { data: null });
    expect(await copy("/a", "/b", "move", "preview")).toMatchObject({ total: 5, ephemerals: 1, copied: 0 });
    expect(await zk.exists("/b")).toBeNull();
    expect(await copy("/a", "/b", "move")).toMatchObject({ copied: 5, deleted: 3, kept: 2 });
    expect([await zk.countDescendants("/a"), await zk.countDescendants("/b")]).toEqual([2, 4]);
    expect([...(await zk.get("/b/binary")).data!]).toEqual([0, 255]);
    expect(formatAcl((await zk.getAcl("/b/binary")).acl)).toBe("world:anyone:ra");
    expect((await zk.create("/b/queue/job-", { mode: "persistent-sequential" })).path).toMatch(/008$/);
  });

  test("a move deletes nothing that changes after it was copied", async () => {
    const { zk, seen } = await start();
    const names = ["data", "acl", "replaced", "parent", "copy", "untouched"];
    await zk.multi([op.create("/a"), ...names.map((name) => op.create(`/a/${name}`))]);
    const request = { ...(await seen("/a")), destination: "/b", mode: "move", run: "write" } as const;
    let hasInterfered = false;
    for await (const { copied } of copyOrMove(zk, request)) {
      if (copied < 7 || hasInterfered) continue;
      hasInterfered = true;
      await zk.setAcl("/a/acl", CREATOR_ACL);
      await zk.multi([
        op.set("/a/data", "new"),
        op.delete("/a/replaced"),
        op.create("/a/replaced"),
        op.create("/a/parent/new"),
        op.delete("/b/copy"),
      ]);
    }
    expect((await zk.children("/a")).children.sort()).toEqual(names.slice(0, -1).sort());
  });

  test("never pair a znode's data with an ACL that it had at another time", async () => {
    const { zk, seen } = await start();
    await zk.multi(["/a", "/a/closed", "/a/replaced"].map((path) => op.create(path)));
    const request = { ...(await seen("/a")), destination: "/b", mode: "copy", run: "write" } as const;
    const get = zk.get.bind(zk);
    let interference: Promise<unknown> | undefined;
    // The walk has read the ACLs by the time it reads the data.
    vi.spyOn(zk, "get").mockImplementation(async (path) => {
      if (path.startsWith("/a/"))
        await (interference ??= Promise.all([
          zk.setAcl("/a/closed", CREATOR_ACL),
          zk.set("/a/closed", "s3cr3t"),
          zk.delete("/a/replaced"),
          zk.create("/a/replaced", { data: "s3cr3t", acl: CREATOR_ACL }),
        ]));
      return get(path);
    });
    for await (const _ of copyOrMove(zk, request));
    for (const name of ["closed", "replaced"]) {
      expect((await get(`/b/${name}`)).data).toHaveLength(6);
      expect((await zk.getAcl(`/b/${name}`)).acl).toEqual((await zk.getAcl(`/a/${name}`)).acl);
    }
  });

  test("write nothing if the result would be incomplete or would overwrite a znode", async () => {
    const { zk, copy } = await start();
    await zk.ensurePath("/a");
    await zk.ensurePath("/partly");
    await zk.create("/partly/closed", { acl: CREATOR_ACL });
    await zk.create("/masked", { acl: parseAcl("auth::cdrwa,world:anyone:r") });
    await zk.create("/session", { mode: "ephemeral" });
    const before = await zk.countDescendants("/");
    for (const [source, destination, reason] of [
      ["/a", "/partly", "already exists"],
      ["/a", "/a/b", "into itself"],
      ["/a", "/no/b", "/no does not exist"],
      ["/a", "/zookeeper/b", "belong to the servers"],
      ["/a", "/masked/b", "NOAUTH"],
      ["/partly", "/b", "may not read"],
      ["/masked", "/b", "password hash"],
      ["/session", "/b", "is ephemeral"],
    ] as const)
      await expect(copy(source, destination, "move")).rejects.toThrow(reason);
    expect(await zk.countDescendants("/")).toBe(before);
  });
});

test("an ACL is applied to all descendants, even if it forbids reading them", async () => {
  const { api, zk, seen } = await start();
  await zk.ensurePath("/a/b/c");
  const request = { ...(await seen("/a")), acl: ["world:anyone:a"] };
  await expect(api.pieces("setAclOfSubtree", { ...request, version: 5 })).rejects.toThrow("BADVERSION");
  const result = (await api.pieces("setAclOfSubtree", request)).at(-1);
  expect(result).toEqual({ changed: 3, failed: 0, examples: [] });
  expect(formatAcl((await zk.getAcl("/a/b/c")).acl)).toBe("world:anyone:a");
});

describe("a restore", () => {
  test("brings back a subtree that was deleted in many txns, with its sequence counter", async () => {
    const { zk, plan, text } = await start();
    await zk.create("/a");
    await zk.multi([op.create("/a/marker"), op.delete("/a/marker")]);
    const { path } = await zk.create("/a/job-", { data: "work", mode: "persistent-sequential" });
    await zk.create("/a/session", { mode: "ephemeral" });
    for (const each of [path, "/a/session", "/a"]) await zk.delete(each);
    const preview = await plan({ path: "/a", scope: "subtree" });
    expect(preview.counts).toMatchObject({ create: 2, skipped: 1, conflict: 0 });
    await preview.apply();
    expect([await zk.countDescendants("/a"), await text(path)]).toEqual([1, "work"]);
    expect((await zk.create("/a/job-", { mode: "persistent-sequential" })).path > path).toBe(true);
  });

  test("of a version changes only that znode, and only as previewed", async () => {
    const { api, zk, plan, text } = await start();
    await zk.create("/a", { data: "one" });
    await zk.multi([op.set("/a", "two"), op.create("/a/child")]);
    const { versions } = await api.call("versions", { path: "/a" });
    expect(versions.map(({ kind }) => kind)).toEqual(["setData", "create"]);
    const target = { path: "/a", scope: "znode", from: versions[1]!.zxid };
    const stale = await plan(target);
    await zk.set("/a", "three");
    await expect(stale.apply()).rejects.toThrow("CONFLICT");
    expect(await text("/a")).toBe("three");
    await (await plan(target)).apply();
    expect([await text("/a"), await zk.countDescendants("/a")]).toEqual(["one", 1]);
  });

  test("obeys the ACLs", async () => {
    const { api, zk, plan, text } = await start();
    await zk.create("/a", { data: "one", acl: parseAcl("auth::cdrwa,world:anyone:r") });
    await zk.set("/a", "two");
    const from = (await api.call("versions", { path: "/a" })).versions[1]!.zxid;
    await expect((await plan({ path: "/a", scope: "znode", from })).apply()).rejects.toThrow("NOAUTH");
    expect(await text("/a")).toBe("two");
  });
});
