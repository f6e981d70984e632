import { expect, test } from "vitest";
import { LastAcls } from "../../../../src/core/access/historical-acls.ts";
import { markerOf, REDACTIONS_PATH } from "../../../../src/core/access/redactions.ts";
import { Perms } from "../../../../src/core/auth/perms.ts";
import { ChangeRecorder } from "../../../../src/core/feed/change-recorder.ts";
import { LoggedSpan } from "../../../../src/core/feed/logged-span.ts";
import { ReadAccess } from "../../../../src/core/feed/read-access.ts";
import { readChanges } from "../../../../src/core/feed/read-changes.ts";
import type { FeedPosition } from "../../../../src/protocol/feed.ts";
import { ZXID_NONE } from "../../../../src/protocol/zxid.ts";
import { combinations } from "../../../support/combinations.ts";
import { bytes, text, zk } from "../../../support/core/core-client.ts";
import { OPEN_ACL } from "../../../support/core/core-harness.ts";
import { zx } from "../../../support/data/storage.ts";
import { create, multi } from "../../../support/wire/requests.ts";
import { servingCluster } from "../../../support/zab/cluster-fixtures.ts";

const UNREADABLE = [{ perms: Perms.ADMIN, id: { scheme: "world", id: "anyone" } }];

/** Creates `paths` on a server while its changes are recorded. The reader follows /top and has no identity. */
function recorded(...paths: string[]) {
  const cluster = servingCluster(3);
  const client = cluster.connect(3);
  const server = cluster.peer(3).server!;
  const recorder = new ChangeRecorder(server.database, 1 << 20, () => {});
  for (const path of paths) expect(zk.create(client, path)).toBe(0);
  const read = (bytesMax = 1 << 20, from: FeedPosition = { zxid: recorder.span.after }) => {
    const access = new ReadAccess(server, [], "/top");
    const { events, position } = readChanges(
      recorder.span,
      from,
      { path: "/top", isRecursive: true },
      access,
      bytesMax,
    );
    return { events, paths: events.map(({ path }) => path), position };
  };
  return { client, recorder, read };
}

test.each([1, 40, 100, 700, 1000, 2000])(
  "pages of %i bytes deliver each visible change once, in order",
  (bytesMax) => {
    const { client, recorder, read } = recorded("/top", "/a", "/b", "/c", "/top/a");
    const hidden = { acl: [{ perms: Perms.ADMIN, scheme: "world", id: "anyone" }] };
    const { op, body } = multi(
      create("/top/b"),
      create("/d"),
      create("/top/hidden", hidden),
      create("/top/c"),
      create("/top/d"),
    );
    client.call(op, body);
    for (const path of ["/e", "/top/e", "/f"]) zk.create(client, path);
    const pages = [read(bytesMax)];
    while (pages.at(-1)!.position.zxid < recorder.span.through && pages.length < 20)
      pages.push(read(bytesMax, pages.at(-1)!.position));
    expect(pages.length).toBeGreaterThan(1);
    expect(pages.flatMap(({ paths }) => paths)).toEqual([
      "/top",
      ...[..."abcde"].map((name) => `/top/${name}`),
    ]);
  },
);

test("a value is shown only if its first and last ACL allow that, whatever other znodes have had its path", () => {
  const { client, read } = recorded("/top");
  const lives = {
    open: [OPEN_ACL, OPEN_ACL],
    closed: [OPEN_ACL, UNREADABLE],
    opened: [UNREADABLE, OPEN_ACL],
  } as const;
  const kinds = Object.entries(lives);
  const histories = kinds.flatMap((a) => kinds.flatMap((b) => kinds.map((c) => [a, b, c])));
  for (const [at, history] of histories.entries())
    for (const [kind, [first, last]] of history) {
      const path = `/top/${at}`;
      expect([
        zk.create(client, path, { data: bytes(kind), acl: first }),
        zk.setAcl(client, path, last),
        zk.delete(client, path),
      ]).toEqual([0, 0, 0]);
    }
  const created = read()
    .events.slice(1)
    .flatMap((event) => (event.kind === "created" ? text(event.data) : []));
  expect(new Set(created)).toEqual(new Set(["open"]));
});

test("after any writes and redactions, only the present value and those since the last redaction are shown", () => {
  const { client, read } = recorded("/top", REDACTIONS_PATH);
  const put = (path: string, data: Uint8Array | null) =>
    expect(zk.setData(client, path, data) && zk.create(client, path, { data })).toBe(0);
  const steps = ["redact", "delete", "nothing"];
  const expected = combinations(steps, steps, steps).flatMap((history) => {
    const path = `/top/${history.join("%")}`;
    const values = history.map((step, at) => {
      put(path, bytes(`${path} ${at}`));
      if (step === "redact") put(markerOf(path), null);
      if (step === "delete") zk.delete(client, path);
      return `${path} ${at}`;
    });
    return values.slice(Math.min(history.lastIndexOf("redact") + 1, values.length - 1));
  });
  expect(read().events.flatMap((event) => ("data" in event && text(event.data)) || [])).toEqual(expected);
});

test.each([1, 1500, 3000])(
  "a recorder of %i bytes has every change in the range that it claims",
  (bytesMax) => {
    const { client, recorder } = recorded();
    const small = new ChangeRecorder(recorder.database, bytesMax, () => {});
    const writes = [
      () => zk.create(client, "/top"),
      () => zk.setData(client, "/top", bytes("a")),
      () => zk.setAcl(client, "/top", OPEN_ACL),
      () => zk.delete(client, "/top"),
    ];
    for (const write of combinations(writes, writes).flat()) {
      write();
      const { after, through, txns } = small.span;
      expect([through, ...txns]).toEqual([
        recorder.span.through,
        ...[...recorder.span.txns].filter(({ zxid }) => zxid > after),
      ]);
    }
    expect(small.span.after).toBeGreaterThan(recorder.span.after);
  },
);

test("the current ACL of an ancestor hides its children, even if the span does not include the setACL", () => {
  const { client, recorder, read } = recorded("/top", "/top/a", "/top/a/secret", "/top/b");
  recorder.stop();
  expect(zk.setAcl(client, "/top/a", UNREADABLE)).toBe(0);
  expect(read().paths).toEqual(["/top", "/top/b"]);
});

test("changes read from the logs respect an ACL that was set later", () => {
  const { client, recorder } = recorded("/top");
  const logged = new LoggedSpan(recorder.span.after);
  logged.add(recorder.span.txns.at(0)!, false);
  expect(zk.setAcl(client, "/top", UNREADABLE)).toBe(0);
  expect(logged.catchUp(recorder.span)).toBe(true);
  expect(logged.lastAcls.lockedAt("/top", () => false)).toBe(recorder.span.through);
});

test("discarding an old ACL does not lift the one that has replaced it", () => {
  const acls = new LastAcls();
  const change = (version: number) => ({ path: "/top", zxid: zx(version), acl: UNREADABLE, version });
  for (const version of [1, 2]) acls.add(change(version));
  acls.forget(change(1));
  expect(acls.lockedAt("/top", () => false)).toBe(2);
  acls.forget(change(2));
  expect(acls.lockedAt("/top", () => false)).toBe(ZXID_NONE);
});

test("the children of a znode that could not be read stay hidden after it is deleted", () => {
  const { client, read } = recorded("/top");
  const acl = [{ ...UNREADABLE[0]!, perms: Perms.CREATE | Perms.DELETE }];
  expect([zk.create(client, "/top/a", { acl }), zk.create(client, "/top/a/secret")]).toEqual([0, 0]);
  expect([zk.delete(client, "/top/a/secret"), zk.delete(client, "/top/a")]).toEqual([0, 0]);
  expect(read().paths).toEqual(["/top"]);
});

test("no memory is spent on the ACLs of ancestors that everybody may read", () => {
  const { span } = recorded("/top", "/top/a").recorder;
  expect(span.txns.at(1)!.changes).toMatchObject([{ path: "/top/a", ancestorAcls: [] }]);
});
