import { expect, it } from "vitest";
import type { MachineEvent } from "../../../../src/core/machine-event.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import type { RuleClient } from "../../../../src/protocol/rules.ts";
import type { Zxid } from "../../../../src/protocol/zxid.ts";
import { AuditLog } from "../../../../src/server/logging/audit-log.ts";
import { formatLine, RecordLog } from "../../../../src/server/logging/line-log.ts";
import { reportEvent } from "../../../../src/server/logging/machine-log.ts";
import { RecordedLog } from "../../../support/servers/test-server.ts";

function lineOf(event: MachineEvent): string {
  let line = "";
  const log = new RecordLog("debug", (record) => {
    line += formatLine(record, 1)
      .replace(/^.*\] - /, "")
      .trimEnd();
  });
  reportEvent(event, log, new AuditLog(log));
  return line;
}

it("a role change is logged with the leader, the last zxid and the epoch", () => {
  const zxid = 0x2_0000_0007 as Zxid;
  const common = { kind: "roleChanged", zxid, epoch: 2 } as const;
  expect(lineOf({ ...common, state: "looking", leader: undefined, reason: "leader 3 is gone" })).toBe(
    "LOOKING: leader 3 is gone zxid=0x200000007 epoch=2",
  );
  expect(lineOf({ ...common, state: "following", leader: 3, reason: "" })).toBe(
    "FOLLOWING leader=3 zxid=0x200000007 epoch=2",
  );
});

it("only read-only mode begins with Apache's line for it", () => {
  expect(lineOf({ kind: "serving", state: "read-only", epoch: 2 })).toContain("Read-only server started");
  expect(lineOf({ kind: "serving", state: "following", epoch: 2 })).not.toContain("Read-only");
});

const CLIENT = { session: "0x1", connection: 2 };
const PEER = { connection: 2, peer: "host" };
const EVENT = { session: new Int64(0, 1), connection: 2, peerAddress: "host", reason: "why" };
const HIT: RuleClient = { address: "", identity: "", count: 1, session: "0x1", request: "create", time: 0 };
const MATCH = { id: "1", rule: "r", isReportOnly: false };
const CHANGE = { id: "1", detail: "r", by: undefined };

it.each<[MachineEvent, string, string, object]>([
  [{ ...EVENT, kind: "sessionCreated", timeoutMs: 5, isLocal: false }, "debug", "created", CLIENT],
  [{ ...EVENT, kind: "sessionRenewed", timeoutMs: 5, isLocal: false }, "debug", "renewed", CLIENT],
  [{ ...EVENT, kind: "sessionRejected" }, "info", "why", CLIENT],
  [{ ...EVENT, kind: "sessionExpired", timeoutMs: 5 }, "info", "expired", { session: "0x1", timeoutMs: 5 }],
  [{ ...EVENT, kind: "sessionMoved", obstacle: undefined }, "debug", "moved here", CLIENT],
  [{ ...EVENT, kind: "sessionMoved", obstacle: "lags" }, "info", "server lags", CLIENT],
  [{ ...EVENT, kind: "initialAdministrator", isValid: true, subject: "CN=a" }, "info", "adding", {}],
  [{ ...EVENT, kind: "initialAdministrator", isValid: false, subject: "CN=a" }, "warn", "stays open", {}],
  [
    { ...EVENT, kind: "orphanedEphemeralsRemoved", paths: ["/a", "/b"] },
    "warn",
    "removed",
    { count: 2, first: "/a" },
  ],
  [{ ...EVENT, kind: "malformedFrame" }, "warn", "why", PEER],
  [{ ...EVENT, kind: "connectionRejected" }, "info", "why", PEER],
  [{ ...EVENT, kind: "connectionExpired" }, "warn", "why", PEER],
  [{ ...EVENT, kind: "authFailed", scheme: "digest" }, "warn", "why", PEER],
  [{ ...EVENT, kind: "unknownRequest", type: 9 }, "warn", "may not send", { ...CLIENT, type: 9 }],
  [{ ...EVENT, kind: "largeRequestRejected" }, "warn", "why", { connection: 2 }],
  [{ ...EVENT, kind: "staleRequestDropped" }, "warn", "why", { connection: 2 }],
  [{ ...EVENT, kind: "limitExceeded", resource: "watches", rule: "r" }, "warn", "watches", { peer: "host" }],
  [{ ...EVENT, kind: "quotaExceeded", path: "/a" }, "warn", "quota", { path: "/a" }],
  [
    { ...MATCH, kind: "ruleMatched", hit: { ...HIT, address: "a" }, isReportOnly: true },
    "info",
    "report-only",
    { peer: "a" },
  ],
  [{ ...MATCH, kind: "ruleMatched", hit: { ...HIT, identity: "a" } }, "warn", "rejected", { identity: "a" }],
  [{ ...CHANGE, kind: "ruleChanged", change: "added", by: "a" }, "info", "in effect", { by: "a" }],
  [{ ...CHANGE, kind: "ruleChanged", change: "ended", detail: "a" }, "info", "ended", { rule: "a" }],
  [{ ...CHANGE, kind: "ruleChanged", change: "damaged", id: "a" }, "warn", "no effect", { id: "a" }],
  [
    { ...EVENT, kind: "transferEnded", result: { leader: 1, outcome: "failed", message: "late" } },
    "warn",
    "late",
    {},
  ],
  [
    { ...EVENT, kind: "transferEnded", result: { leader: 1, outcome: "rejected", message: "busy" } },
    "info",
    "busy",
    {},
  ],
  [{ ...EVENT, kind: "peerNotice", level: "warn", message: "lost" }, "warn", "lost", {}],
])("%j is one line at the level %s", (event, level, text, fields) => {
  const log = new RecordedLog();
  reportEvent(event, log, new AuditLog(log));
  expect(log.lines).toMatchObject([{ level, fields, message: expect.stringContaining(text) }]);
});
