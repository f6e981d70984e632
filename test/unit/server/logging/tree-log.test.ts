import { expect, test } from "vitest";
import type { TreeReport } from "../../../../src/core/tree/tree-types.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { reportDigestMismatch, reportTree } from "../../../../src/server/logging/tree-log.ts";
import { zx } from "../../../support/data/storage.ts";
import { session } from "../../../support/data/tree.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

test.each([
  [true, "error"],
  [false, "debug"],
])("a digest mismatch (first: %s) is logged as %s with both digests", (isFirst, level) => {
  const log = new RecordedLog();
  const [expected, actual] = [new Int64(0, 10), new Int64(0, 11)];
  reportDigestMismatch({ zxid: zx(26), expected, actual, source: "txn", isFirst }, log);
  expect(log.lines).toMatchObject([
    { level, fields: { zxid: "1a", expected: expected.key, actual: actual.key } },
  ]);
});

const QUOTA = {
  kind: "quotaExceeded",
  isHard: false,
  prefix: "/a",
  measure: "count",
  value: 3,
  limit: 2,
} as const;

test.each<[TreeReport, string, object]>([
  [{ ...QUOTA, isHard: true }, "hard quota", { value: 3, limit: 2 }],
  [QUOTA, "soft quota", { path: "/a" }],
  [{ kind: "quotaLimitUnreadable", path: "/a" }, "no valid quota", { path: "/a" }],
  [{ kind: "quotaOnRootIgnored", path: "/a" }, "no effect", { path: "/a" }],
  [{ kind: "ttlOwnersWithoutExtendedTypes", count: 2, example: "/a" }, "never expire", { count: 2 }],
  [
    { kind: "ephemeralsMissingInTxn", session: session(1), zxid: zx(26), paths: ["/a"] },
    "deleted too",
    { zxid: "1a", count: 1 },
  ],
  [
    { kind: "snapshotDigestNotReached", zxid: zx(26), snapshotDigestZxid: zx(16) },
    "compared",
    { zxid: "1a", digestZxid: "10" },
  ],
  [{ kind: "aclsUnknown", count: 1, example: "/a" }, "super user", { example: "/a" }],
])("%j is one line", (report, text, fields) => {
  const log = new RecordedLog();
  reportTree(report, log);
  expect(log.lines).toMatchObject([
    {
      level: report.kind === "aclsUnknown" ? "error" : "warn",
      fields,
      message: expect.stringContaining(text),
    },
  ]);
});
