import { afterEach, describe, expect, test, vi } from "vitest";
import { DataTree } from "../../../src/core/tree/data-tree.ts";
import { Database } from "../../../src/core/tree/database.ts";
import { BackgroundServices } from "../../../src/server/background-services.ts";
import { AdminEndpoint } from "../../../src/server/clients/admin-endpoint.ts";
import { SnapshotWorker } from "../../../src/server/disk/snapshot-worker.ts";
import type { ServerFeed } from "../../../src/server/feed/start-feed.ts";
import { Lazy } from "../../../src/server/lazy.ts";
import { ProcessBudget } from "../../../src/server/memory/process-budget.ts";
import { serverOptionsOf } from "../../../src/server/server-options.ts";
import { ServerRun } from "../../../src/server/server-run.ts";
import { startServer } from "../../../src/server/start-server.ts";
import { newDisk } from "../../support/data/storage.ts";
import { nextTurn } from "../../support/held-calls.ts";
import { override } from "../../support/override.ts";
import { assembleServer, configOf } from "../../support/servers/server-parts.ts";
import { newConnection } from "../../support/transport/transport-parts.ts";

afterEach(() => void vi.restoreAllMocks());

describe("the life cycle", () => {
  test("binds each port to its own address, and watches both data disks", async () => {
    const measureDisk = vi.fn(async (_path: string) => null);
    const { listen, clock } = await assembleServer(
      {
        clientPortAddress: "127.0.0.1",
        secureClientPort: "2",
        "ssl.keyStore.location": "/key.pem",
        "ssl.clientAuth": "none",
        secureClientPortAddress: "127.0.0.2",
        dataLogDir: "/log",
      },
      { measureDisk },
    );
    await clock.advance(1);
    expect(listen.mock.calls.map(([{ host }]) => host)).toEqual(["127.0.0.1", "127.0.0.2"]);
    expect(measureDisk.mock.calls.flat()).toEqual(expect.arrayContaining(["/data", "/log"]));
  });

  test("ends with the first failure, counts it, and lets no snapshot wait", async () => {
    const { server, clock, failed, metrics, snapshots } = await assembleServer();
    const [counted, stopped] = [vi.spyOn(metrics.unrecoverable, "add"), vi.spyOn(snapshots, "stopWaiting")];
    for (const what of ["first", "second"]) failed(1, what, "cause");
    expect([counted.mock.calls, stopped.mock.calls]).toEqual([[[1]], [[]]]);
    expect((await clock.runUntil(server.ended))?.message).toBe("first: cause");
  });

  test.each([
    [undefined, 1],
    [{}, 0],
  ])("reports a failed AdminServer as off, which only a member survives (%#)", async (ensemble, failures) => {
    const { parts } = await assembleServer();
    const config = configOf({ "admin.enableServer": "true" });
    const [adminEndpoint, failed] = [new AdminEndpoint(config.admin), vi.fn()];
    const feed = new Lazy<ServerFeed>(() => Promise.reject(new Error("missing")));
    const services = new BackgroundServices(
      override(
        { ...parts, config, adminEndpoint, failed, feed, metricsPage: vi.fn() },
        ensemble ? { ensemble } : {},
      ),
    );
    await services.start();
    void services.stop();
    expect([adminEndpoint.location, failed.mock.calls.length]).toEqual([{ state: "off" }, failures]);
  });

  test("a restore closes the connections and removes dead ephemerals before it writes", async () => {
    const { clock, machine, restorer, storage } = await assembleServer();
    const database = storage.storageFactory.createDatabase();
    const steps = [vi.spyOn(machine(), "closeConnections"), vi.spyOn(database, "removeDeadEphemerals")];
    const restored = restorer.restore(database);
    const counts = steps.map(({ mock }) => mock.calls.length);
    await clock.runUntil(restored);
    expect(counts).toEqual([1, 1]);
  });

  test("passes the limits and the SASL settings to the machine", () => {
    expect(
      serverOptionsOf(
        configOf({ "jute.maxbuffer": "5000", "jute.maxbuffer.extrasize": "2000", letAnySaslUserDoX: "ada" }),
      ),
    ).toMatchObject({ frameBytesMax: 5000, fieldBytesMax: 7000, auth: { letAnySaslUserDoX: "ada" } });
  });
});

test("a start that removes orphaned ephemerals writes a snapshot", async () => {
  let count = 1;
  vi.spyOn(DataTree.prototype, "ephemeralCount", "get").mockImplementation(() => count);
  vi.spyOn(Database.prototype, "removeDeadEphemerals").mockImplementation(() => {
    count = 0;
    return [];
  });
  const started = vi.spyOn(SnapshotWorker.prototype, "start");
  await assembleServer();
  expect(started).toHaveBeenCalledOnce();
});

test("a failed start rejects only after it has released its directory and its budget", async () => {
  const [disk, { abandon }] = [newDisk(), ServerRun.prototype];
  const released = vi.spyOn(ProcessBudget.prototype, "release");
  vi.spyOn(ServerRun.prototype, "abandon").mockImplementation(function (this: ServerRun) {
    return nextTurn().then(() => abandon.call(this));
  });
  await expect(
    startServer(configOf(), { disk, listen: () => Promise.reject(new Error("in use")) }),
  ).rejects.toThrow("in use");
  await (await disk.lock("/data")).release();
  expect(released).toHaveBeenCalled();
});

test("a drain and the wait for the last replies share the shutdown timeout", async () => {
  const idle = newConnection({ release() {} });
  const clients = Array.from({ length: 2500 }, () => idle);
  const { server, clock, gateway, config, parts } = await assembleServer();
  const ensemble = {
    lacksQuorum() {},
    holdsClients() {},
    beginStop() {},
    end() {},
    resign: () => new Promise(() => {}),
  };
  Object.assign(parts, { ensemble });
  vi.spyOn(gateway, "connections").mockReturnValue(clients);
  vi.spyOn(gateway, "size", "get").mockReturnValue(clients.length);
  const closeAll = vi.spyOn(gateway, "closeAll");
  void server.close();
  await clock.advance(config.requests.shutdownTimeoutMs - 100);
  expect(closeAll).not.toHaveBeenCalled();
  await clock.advance(200);
  expect(closeAll).toHaveBeenCalled();
});
