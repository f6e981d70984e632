// What the commands on znodes print when they succeed, and how they reject what cannot work.

import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { VERSIONS_NOTE } from "../../../src/actions/versions-note.ts";
import { op, parseAcl } from "../../../src/client/index.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { type FlagServers, startFlagServers } from "../../support/cli/flag-servers.ts";
import { FlagWorld } from "../../support/cli/flag-world.ts";
import { createBody } from "../../support/data/tree.ts";
import { DataFixture } from "../../support/doctor/data-fixture.ts";
import { confineToOwnPorts } from "../../support/own-ports.ts";

let servers: FlagServers;
let release: () => void;
beforeAll(async () => {
  release = confineToOwnPorts();
  servers = await startFlagServers();
});
afterAll(async () => {
  await servers.close();
  release();
});

const ANN = "--auth ann:s3cr3t";

/** Runs `body` with a znode that has the children `a` and `b`. In lines and results, P is its path and D a directory. */
function withTree(body: (run: typeof FlagWorld.prototype.run, t: FlagWorld) => Promise<unknown>) {
  return new FlagWorld(servers).try(async (t) => {
    await t.zk.multi([op.create(`${t.path}/a`, { data: "one" }), op.create(`${t.path}/b`)]);
    const shortened = (text: string) => text.replaceAll(t.dir, "D").replaceAll(t.path, "P");
    await body(async (line, options) => {
      const { code, out, err } = await t.run(
        line.replace(/\bP\b/g, t.path).replace(/\bD\b/g, t.dir),
        options,
      );
      return { code, out: shortened(out), err: shortened(err) };
    }, t);
  });
}

test.each<[string, string | RegExp, object]>([
  ["get P/a", "one\n", { path: "P/a", data: "one", stat: { dataLength: 3 } }],
  ["ls P", "[a, b]\n", { path: "P", children: ["a", "b"] }],
  ["ls -s P", /^\[a, b\]\ncZxid/, { stat: { numChildren: 2 } }],
  ["ls -R P", "P\nP/a\nP/b\n", { path: "P", paths: ["P", "P/a", "P/b"] }],
  [
    "tree P",
    "P\n├── a\n└── b\n\n2 znodes below P\n",
    { name: "P", children: [{ name: "a" }, { name: "b" }] },
  ],
  ["stat P", /^cZxid = .*numChildren = 2\n$/s, { path: "P", stat: { numChildren: 2 } }],
  ["acl get P", "world:anyone:cdrwa\n", { path: "P", acl: ["world:anyone:cdrwa"] }],
  ["acl set P world:anyone:r", "", { path: "P", acl: ["world:anyone:r"], changed: 1 }],
  ["acl set -R P world:anyone:r", "", { changed: 3 }],
  ["create P/c", "P/c\n", { path: "P/c" }],
  ["delete P/a", "", { path: "P/a", deleted: 1 }],
  ["delete P/a --dry-run --if-version 0", "Would delete 1 znode.\n", { deleted: 1, dryRun: true }],
  ["edit P/a", "P/a is unchanged.\n", { path: "P/a", changed: false }],
  ["export P D/file", "Exported 3 znodes of P to D/file\n", { path: "P", file: "D/file", znodes: 3 }],
  [
    "copy P P/c",
    "Copied to P/c: 3 created, 0 updated, 0 unchanged, 0 kept\n",
    { source: "P", path: "P/c", created: 3, notes: [VERSIONS_NOTE] },
  ],
  [
    "copy P/a P/b --keep-existing",
    /^Copied to P\/b: 0 created.* 1 kept \(.*--overwrite overwrites them\)\n$/,
    { kept: 1 },
  ],
  ["copy P P/c --dry-run", /^Would copy to P\/c: 3 created/, { dryRun: true }],
  ["move P/a P/c --dry-run", "Would move 1 znode to P/c.\n", { notes: [VERSIONS_NOTE] }],
  ["move P/a P/c", "Moved 1 znode to P/c.\n", { source: "P/a", path: "P/c", moved: 1, dryRun: false }],
])("%s prints its result as text or as JSON", async (line, text, json) => {
  const out = typeof text === "string" ? text : expect.stringMatching(text);
  const isRecreated = / P\/c/.test(line) && !line.startsWith("create");
  const note = isRecreated ? `Note: ${VERSIONS_NOTE}.\n` : "";
  await withTree(async (run) => expect(await run(line)).toEqual({ code: 0, out, err: note }));
  await withTree(async (run) => {
    const { out, err } = await run(`${line} --json`);
    expect([JSON.parse(out), err]).toMatchObject([json, ""]);
  });
});

test.each<[string, string, string?]>([
  ["set P", "The data is missing"],
  ["set P x --file D", "not both"],
  ["set P --file D/missing", "Cannot read D/missing"],
  ["create relative", "must start with /"],
  ["create P/x/y", "Add --parents", "NONODE"],
  ["create P/a", "Node already exists: P/a", "NODEEXISTS"],
  ["delete /", "/ cannot be deleted"],
  ["delete -R /zookeeper", "/zookeeper cannot be deleted"],
  ["delete P --dry-run", "Node not empty: P", "NOTEMPTY"],
  ["delete P/a --dry-run --if-version 1", "The version of P/a is not", "BADVERSION"],
  ["stat P/missing", "Node does not exist: P/missing", "NONODE"],
  ["tree P -L many", "-L must be a number"],
  ["export P D/missing/file", "cannot write D/missing/file"],
  ["copy P", "Name a destination path"],
  ["copy P P/c --to-tls", "need --to-server"],
  ["move P/a P/b", "already exists", "NODEEXISTS"],
  ["get P --key D/key", "--key needs --cert"],
  ["get P --auth ann", "like USER:PASSWORD"],
  ["get P --index-dir D", "--index-dir needs --data-dir"],
  ["get P --audit-log D", "--audit-log needs --data-dir"],
  ["get P --data-log-dir D", "--data-log-dir needs --data-dir"],
  ["get P --data-dir D --server 127.0.0.1:1", "either --data-dir or --server"],
  ["get P --data-dir D/missing", "--data-dir: there is no directory D/missing"],
  ["get P --data-dir D --data-log-dir D/missing", "--data-log-dir: there is no directory"],
  ["get P --data-dir D", "has no snapshots and no logs"],
  ["get P --at --json", "--at needs a value"],
  ["get P/missing --at now", "Node does not exist: P/missing", "NONODE"],
  ["diff P", "--from is missing\nUsage: diff"],
  ["undo", "An argument is missing\nUsage: undo"],
  ["undo P P", '"P" is one argument too many'],
  ["undo P", "has no deletion of P", "PASTUNKNOWN"],
  ["undo 0x1 --data-dir D --server 127.0.0.1:1/chroot", "must have no chroot"],
  ["member remove", "either by their ids or with --above"],
  ["member remove 1 --above 2", "either by their ids or with --above"],
  ["init-admin root --server 127.0.0.1:1", "No connection to a server"],
  ["member promote one", '"one" is not a server id'],
  ["member add 4 zk4", '"zk4" is not a server\'s address'],
  ["member add 4 0.0.0.0:1:2;3", "is not a server's address"],
  ["leader transfer --admin 99999", "--admin takes addresses"],
  ["leader transfer --admin http://user@127.0.0.1:1", "--admin takes addresses"],
  ["leader transfer --server 127.0.0.1:1", "127.0.0.1:1 is unreachable", "UNREACHABLE"],
  ["leader transfer --server 127.0.0.1:99999", "99999"],
])("%s fails", (line, message, code) =>
  withTree(async (run) => {
    expect(await run(line)).toEqual({ code: 1, out: "", err: expect.stringContaining(message) });
    if (code !== undefined)
      expect(JSON.parse((await run(`${line} --json`)).err).error).toMatchObject({ code, exitCode: 1 });
  }),
);

test.each([
  ["get P --ca D/missing", 2, "D/missing (--ca) cannot be read: there is no such file"],
  ["get P --cert D/missing", 2, "(--cert) cannot be read"],
  ["get P --cert D/empty --key D/missing", 2, "(--key) cannot be read"],
  ["member list --cert D/empty", 2, "D/empty has no PEM private key"],
  ["get P --client-configuration D/missing", 2, "(--client-configuration) cannot be read"],
  ["get P --auth-file D/missing", 2, "(--auth-file) cannot be read"],
  ["get P --auth-file D/empty", 2, "The first line of D/empty must be USER:PASSWORD"],
  ["top 127.0.0.1:1 --server 127.0.0.1:1", 3, "Name the servers once"],
  ["doctor D --data-dir D", 3, "Name one target"],
  ["doctor --server 127.0.0.1:99999", 3, "99999"],
  ["status --bogus", 3, "unknown option"],
  ["status --ca D/missing", 3, "cannot be read"],
  ["top --ca D/missing", 3, "cannot be read"],
  ["watch P --count 0", 1, "a whole number from 1 to 999999999"],
  ["create P/c --ttl 0", 1, "Write a duration from 0.001"],
])("%s exits with %i", (line, code, message) =>
  withTree(async (run, t) => {
    t.file("empty", "");
    expect(await run(line)).toMatchObject({ code, err: expect.stringContaining(message) });
  }),
);

describe("with a protected znode", () => {
  const withSecret = (perms: string, body: Parameters<typeof withTree>[0]) =>
    withTree(async (run, t) => {
      await run(`acl set P/a auth::cdrwa,world:anyone:${perms} ${ANN}`);
      await body(run, t);
    });

  test("listings say where they could not read", () =>
    withSecret("c", async (run) => {
      expect((await run("tree P")).out).toContain("a [not readable]");
      expect(await run("ls -R P")).toMatchObject({
        code: 1,
        err: expect.stringContaining("permission: P/a"),
      });
    }));

  test("hidden password hashes stop a copy and an export", () =>
    withSecret("r", async (run) => {
      expect((await run("copy P P-new")).err).toContain("the source hides the password hashes");
      expect((await run("export P")).err).toContain("hides the password hashes in 1 of the ACLs");
      expect((await run("export P/b")).err).toBe("");
    }));

  test("acl set --partial fails if it can change nothing", () =>
    withSecret("r", async (run) => {
      expect((await run("acl set -R --partial P/a world:anyone:r")).err).toContain(
        "Insufficient permission: P/a",
      );
    }));
});

test("an ephemeral znode is marked in a tree, and is not copied", () =>
  withTree(async (run, t) => {
    await t.zk.create(`${t.path}/lock`, { mode: "ephemeral" });
    expect((await run("tree P/lock -s")).out).toContain("(0 B, version 0, ephemeral)");
    expect((await run("copy P/lock P/c")).err).toContain("P/lock is ephemeral");
  }));

test("a surplus argument of a read is a usage error", () =>
  withTree(async (run) =>
    expect(await run("get P/a x")).toEqual({
      code: 1,
      out: "",
      err: expect.stringContaining("too many arguments"),
    }),
  ));

test("binary data is followed by a line break before its Stat, and export escapes what a terminal would obey", () =>
  withTree(async (run, t) => {
    await t.zk.set(t.path, "\0\u009b");
    expect((await run("get P -s")).out.startsWith("\0\u009b\ncZxid")).toBe(true);
    expect((await run("export P")).out).toContain("\\u0000\\u009b");
  }));

test("warnings reach standard error, or the result with --json", () =>
  withTree(async (run, t) => {
    await t.zk.create(`${t.path}/a/1000000000`);
    const warning = expect.stringContaining("1000000000 or more");
    expect((await run("copy P/a P/c")).err).toEqual(warning);
    expect(JSON.parse((await run("copy P/a P/d --json")).out).warnings).toEqual([warning]);
    expect((await run("move P/a P/e")).err).toEqual(warning);
  }));

test("import names its input, refuses another encoding, and passes on the server's code", () =>
  withTree(async (run, t) => {
    const text = JSON.stringify({
      format: "menagerie-znodes/1",
      root: t.path,
      znodes: [{ path: "/x/y", data: "é" }],
    });
    t.file("latin", gzipSync(Buffer.from(text, "latin1")));
    expect((await run("import -", { input: "[]" })).err).toMatch(/^The input is not an export/);
    expect((await run("import D/latin")).err).toMatch(/^D\/latin is not UTF-8/);
    t.file("orphan", gzipSync(text));
    expect((await run("import D/orphan")).err).toMatch(/^Nothing was imported: P\/x\/y needs/);
    expect(JSON.parse((await run("import D/orphan --json")).err).error.code).toBe("NONODE");
  }));

test("--ttl explains what the servers need", () =>
  withTree(async (run, t) => {
    await t.useOwnServer({ extendedTypesEnabled: "false" });
    expect(JSON.parse((await run("create /a --ttl 1h --json")).err).error).toMatchObject({
      code: "UNIMPLEMENTED",
      message: expect.stringContaining("extendedTypesEnabled"),
    });
  }));

test("a terminal gets the first 1,000 lines of a subtree", () =>
  withTree(async (run, t) => {
    await t.zk.multi(Array.from({ length: 997 }, (_, at) => op.create(`${t.path}/n${at}`)));
    expect((await run("ls -R P", { terminal: {} })).err).toBe("");
    await t.zk.create(`${t.path}/last`);
    const { out, err } = await run("ls -R P", { terminal: {} });
    expect([out.split("\n").length - 1, err]).toEqual([
      1000,
      expect.stringMatching(/^1 more lines are not shown/),
    ]);
    expect((await run("ls -R P")).out.split("\n").length - 1).toBe(1001);
  }));

describe("edit", () => {
  const editing = (t: FlagWorld, script: string) => ({
    variables: { EDITOR: `sh ${t.file("editor", script)}` },
  });

  test("reports the new version, and leaves no file behind", () =>
    withTree(async (run, t) => {
      const { out } = await run(
        "edit P",
        editing(t, `echo new > "$1"; ln -s "$(dirname "$1")" ${t.dir}/link`),
      );
      expect(out).toBe("Saved P as version 1.\n");
      expect(() => writeFileSync(`${t.dir}/link/file`, "")).toThrow("ENOENT");
    }));

  test("says so if the editor deletes the file", () =>
    withTree(async (run, t) =>
      expect((await run("edit P", editing(t, 'rm "$1"'))).err).toMatch(/^P was not changed: ENOENT/),
    ));
});

describe("history", () => {
  test("says that nothing has changed, and what to try", () =>
    withTree(async (run, t) => {
      const now = zxidText(t.zk.lastZxid);
      expect((await run(`history P --from ${now}`)).out).toContain("No changes of P itself. Add -R");
      expect((await run(`history P -R --from ${now}`)).out).toContain("No changes of P.\n");
      expect((await run(`diff P --from ${now}`)).out).toContain("No differences.");
      expect((await run("history P")).out).not.toContain("No changes");
    }));

  test("from files points to missing logs, to an audit log without lines, and to an index that cannot be saved", () =>
    withTree(async (run, t) => {
      const fixture = new DataFixture(t.dir);
      fixture.log(createBody("/large", new Uint8Array(40_000))).logAt(Date.now());
      const line = `history /n9 --data-dir D/version-2 --audit-log ${t.file("audit", "other\n")} --index-dir D/audit/index`;
      expect(Object.values(await run(line)).join()).toMatch(
        /no audit lines in D\/audit.*index could not be saved in D\/audit\/index/s,
      );
      fixture.remove("log.");
      expect(Object.values(await run("history /n1 --data-dir D")).join()).toContain("add --data-log-dir");
    }));
});

describe("undo", () => {
  test("needs --yes without a terminal, and reports what it did", () =>
    withTree(async (run, t) => {
      await t.zk.delete(`${t.path}/a`);
      expect((await run("undo P/a")).err).toContain("there is no terminal for a prompt");
      expect((await run("undo P/a --yes")).out).toMatch(/Undone with 1 change\.\n$/);
      expect((await run(`undo P --from ${zxidText((await t.zk.set("/", null)).mzxid)} --yes`)).out).toContain(
        "nothing to undo.",
      );
    }));

  test("reports a conflict with a code, and offers --partial only if something is left", () =>
    withTree(async (run, t) => {
      const zxid = zxidText(t.zk.lastZxid);
      const error = async () => JSON.parse((await run(`undo ${zxid} --yes --json`)).err).error;
      await t.zk.set(`${t.path}/a`, "changed");
      expect(await error()).toMatchObject({
        code: "CONFLICT",
        message: expect.stringMatching(/1 conflict\. Add --partial/),
      });
      await t.zk.setAcl(`${t.path}/b`, parseAcl("world:anyone:r"));
      expect((await error()).message).toMatch(/2 conflicts\.\n.*--from/);
    }));

  test("from files only plans, unless it has a server", () =>
    withTree(async (run, t) => {
      new DataFixture(t.dir);
      const advice = expect.stringContaining("Add --server");
      expect(await run("undo 0x9 --data-dir D")).toMatchObject({ code: 0, out: advice });
      expect(await run("undo 0x9 --data-dir D --yes")).toMatchObject({ code: 1, err: advice });
    }));
});

describe("member", () => {
  test("list shows each member, and how many may fail", () =>
    withTree(async (run, t) => {
      await t.useEnsemble();
      expect((await run("member list")).out).toMatch(
        /^ID +ROLE +STATE +ZXID +ADDRESS\n(\d +voter +(leader|follower)(, behind)? +0x\w+ +127\.0\.0\.1:\d+:\d+;127\.0\.0\.1:\d+\n){3}Configuration \w+\. Voters: 3; \d more may fail\.\n$/,
      );
    }));

  test.each([
    ["member remove 1 2 3", "REJECTED", "Rejected: no voter would remain."],
    ["member add 4 127.0.0.1:1:2;3", "NOAUTH", "This needs write permission on /zookeeper/config"],
  ])("%s fails with %s", (line, code, message) =>
    withTree(async (run, t) => {
      await t.useEnsemble();
      const { error } = JSON.parse((await run(`${line} --json`)).err);
      expect(error).toEqual({ code, exitCode: 1, message: expect.stringContaining(message) });
    }),
  );
});
