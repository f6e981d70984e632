import { expect, test, vi } from "vitest";
import type { AuditEvent } from "../../../../src/core/machine-event.ts";
import { HistoryMaintenance } from "../../../../src/server/history/history-maintenance.ts";
import { HistoryService } from "../../../../src/server/history/history-service.ts";
import { AuditLog } from "../../../../src/server/logging/audit-log.ts";
import { session } from "../../../support/data/tree.ts";
import { override } from "../../../support/override.ts";
import { auditEvent, serverParts } from "../../../support/servers/server-parts.ts";

test("history gets each session, address, user and client name once per call, and no failed writer", () => {
  const audit = new AuditLog(undefined);
  const write = auditEvent({ ip: "a" });
  const changes: Partial<AuditEvent>[] = [
    {},
    { operation: "delete" },
    { session: session(2) },
    { ip: "b" },
    { user: "b" },
    { clientName: "b" },
    { session: session(3), result: "failure" },
  ];
  for (let round = 0; round < 2; round++) {
    for (const change of changes) audit.operation({ ...write, ...change });
    expect([audit.takeWriters().size, audit.takeWriters().size]).toEqual([5, 0]);
  }
});

test("writers are saved under the first txn after the previous save, even if that was slow", async () => {
  const context = serverParts({ storage: { recovered: { lastZxid: 5 } } });
  const database = override(context.machine().database, { lastProcessedZxid: 10 });
  const maintenance = new HistoryMaintenance(context, new HistoryService(context).reader);
  const append = vi.spyOn(maintenance.journal, "append").mockImplementation(async () => {
    override(database, { lastProcessedZxid: database.lastProcessedZxid + 10 });
  });
  await Promise.all([1, 2, 3].map(() => maintenance.saveWriters()));
  expect(append.mock.calls.map(([, from]) => from)).toEqual([6, 11, 21]);
});
