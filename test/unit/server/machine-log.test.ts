import { expect, it } from "vitest";
import type { MachineEvent } from "../../../src/core/machine-event.ts";
import type { Zxid } from "../../../src/protocol/zxid.ts";
import { AuditLog } from "../../../src/server/logging/audit-log.ts";
import { formatLine, RecordLog } from "../../../src/server/logging/line-log.ts";
import { reportEvent } from "../../../src/server/logging/machine-log.ts";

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
