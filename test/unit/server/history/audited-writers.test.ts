import { expect, test, vi } from "vitest";
import type { AuditEvent } from "../../../../src/core/machine-event.ts";
import { HistoryMaintenance } from "../../../../src/server/history/history-maintenance.ts";
import { HistoryService } from "../../../../src/server/history/history-service.ts";
import { AuditLog } from "../../../../src/server/logging/audit-log.ts";
import { newDisk } from "../../../support/data/storage.ts";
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

test("a save while the member has no leader does not move later writers to the first file", async () => {
  const context = serverParts({ storage: { recovered: { lastZxid: 5 } } });
  const database = override(context.machine().database, { lastProcessedZxid: 0 });
  const maintenance = new HistoryMaintenance(context, new HistoryService(context).reader);
  const append = vi.spyOn(maintenance.journal, "append").mockResolvedValue();
  await maintenance.saveWriters();
  override(database, { lastProcessedZxid: 10 });
  await maintenance.saveWriters();
  expect(append.mock.calls.map(([, from]) => from)).toEqual([6, 6]);
});

test.each([
  ["a purge", ["log.8", "snapshot.9"], ["sessions.5", "sessions.c"]],
  ["the leader's snapshot", ["snapshot.9", "log.a"], ["sessions.1", "sessions.5", "sessions.c"]],
])("after %s, the files %j keep the authors in %j", async (_, names, expected) => {
  const disk = newDisk();
  const directory = { snapDir: "/d", logDir: "/d" };
  for (const name of [...names, "history/sessions.1", "history/sessions.5", "history/sessions.c"])
    disk.put(`/d/${name}`, new Uint8Array(1));
  const context = serverParts({ ports: { disk }, storage: { directory } });
  await new HistoryService(context).maintenance.updateIndex();
  expect((await disk.list("/d/history")).filter((name) => name.startsWith("sessions")).sort()).toEqual(
    expected,
  );
});
