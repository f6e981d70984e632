import { afterEach, expect, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { MemberCalls } from "../../../../src/admin/http/member-calls.ts";
import { DiskError } from "../../../../src/base/ports.ts";
import { createPrng } from "../../../../src/base/prng.ts";
import type { ServerView } from "../../../../src/server/admin/server-view.ts";
import { openStorage } from "../../../../src/server/disk/open-storage.ts";
import { HistoryService } from "../../../../src/server/history/history-service.ts";
import { AuditLog } from "../../../../src/server/logging/audit-log.ts";
import { ServerMetrics } from "../../../../src/server/observability/server-metrics.ts";
import { SILENT_LOG } from "../../../../src/server/start-server.ts";
import { zk } from "../../../support/core/core-client.ts";
import { CoreHarness } from "../../../support/core/core-harness.ts";
import { becomeAdministrator, storeRule } from "../../../support/core/rule-fixture.ts";
import { logBytes, newDisk, range } from "../../../support/data/storage.ts";
import { type Overrides, override } from "../../../support/override.ts";
import { auditEvent, newConfig, serverParts } from "../../../support/servers/server-parts.ts";

afterEach(() => void vi.restoreAllMocks());

async function serving(audit = {}, state = "leader") {
  const [harness, clock, disk] = [new CoreHarness(), new VirtualClock(), newDisk()];
  const admin = becomeAdministrator(harness.connect());
  zk.create(admin, "/a");
  storeRule(admin, "subtree /other block");
  const { machine, log, lastZxid } = harness;
  const config = newConfig({ audit: { showsHistoryToAll: true, ...audit } });
  const ports = { disk, clock, timer: clock, rng: createPrng(1), log: SILENT_LOG };
  const storage = await openStorage(config, ports, new ServerMetrics().storage);
  disk.put(
    "/data/version-2/log.1",
    logBytes(range(1, lastZxid), (zxid) => log[zxid - 1]!.bytes),
  );
  const [writers, others] = [new AuditLog(undefined), vi.fn(() => [])];
  const view = { isServing: () => true, serverState: () => state } satisfies Overrides<ServerView>;
  const service = new HistoryService({
    ...serverParts({
      config,
      ports,
      view,
      machine: () => machine,
      audit: writers,
      adminEndpoint: { memberCalls: override(new MemberCalls(() => [], undefined), { others }) },
    }),
    storage,
  });
  const connection = [...machine.connections.values()][0]!;
  const lastLine = async () => {
    const page = await clock.runUntil(
      service.open(connection, JSON.stringify({ ask: "changes", path: "/a" })).next(),
    );
    return JSON.parse(Buffer.from(page!).toString().trim().split("\n").at(-1)!);
  };
  return { service, machine, connection, writers, others, lastLine };
}

test.each([
  [{}, 0],
  [{ isEnabled: true }, 1],
  [{ recordsClients: true }, 1],
])("other members are asked for authors only if they record them (%j)", async (audit, count) => {
  const { lastLine, others } = await serving(audit);
  expect(await lastLine()).toEqual({ type: "end" });
  expect(others).toHaveBeenCalledTimes(count);
});

test("a query is subject to the rules for its session", async () => {
  const { lastLine, machine, connection } = await serving();
  const access = vi.spyOn(machine.rules, "accessOf");
  await lastLine();
  expect(access.mock.lastCall![2]).toEqual(connection.sessionId);
});

test("a read-only server shows no history", async () => {
  expect(await (await serving({}, "read-only")).lastLine()).toMatchObject({
    code: "PASTUNKNOWN",
    message: expect.stringContaining("no quorum"),
  });
});

test("failed reads are reported and free their places, and a failed write of the journal does no harm", async () => {
  const { lastLine, service } = await serving();
  const error = new DiskError("EIO", "read", "/data");
  vi.spyOn(service.maintenance.journal, "append").mockRejectedValue(error);
  const find = vi.spyOn(service.maintenance.journal, "finder").mockRejectedValue(error);
  for (let query = 0; query < 5; query++)
    expect(await lastLine()).toEqual({ type: "error", code: "UNAVAILABLE", message: error.message });
  find.mockRestore();
  expect(await lastLine()).toEqual({ type: "end" });
});

test("another member learns the author of a write that has just happened", async () => {
  const { service, writers } = await serving();
  writers.operation(auditEvent({ ip: "10.0.0.1" }));
  expect(
    await service.authors([
      ["0x2", "0x2"],
      ["0x1", "0x2"],
    ]),
  ).toEqual({ "0x1": expect.objectContaining({ addresses: ["10.0.0.1"] }) });
});

test("a query ends when its client has gone", async () => {
  const { connection, lastLine } = await serving();
  expect(await lastLine()).toEqual({ type: "end" });
  connection.phase = "closed";
  expect(await lastLine()).toMatchObject({ type: "error", message: "The client has gone" });
});
