import { Socket } from "node:dgram";
import { existsSync, readdirSync, rmSync } from "node:fs";
import { expect, onTestFinished, test, vi } from "vitest";
import { reservePorts } from "../../../src/testing/free-ports.ts";
import { startTestEnsemble } from "../../../src/testing/test-ensemble.ts";
import { startTestServer } from "../../../src/testing/test-server.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

test.each([startTestServer, startTestEnsemble])(
  "a failed start removes its directory (%#)",
  async (start) => {
    const root = temporaryDirectory("owned");
    vi.stubEnv("TMPDIR", root);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      rmSync(root, { recursive: true });
    });
    await expect(start({ storage: "disk", settings: { maxClientCnxns: "many" } })).rejects.toThrow(
      "maxClientCnxns",
    );
    expect(readdirSync(root)).toEqual([]);
  },
);

test("closing a server closes all its clients and removes its directory", async () => {
  await using server = await startTestServer({ storage: "disk" });
  const closes = [await server.connect(), await server.connect()].map((client) => vi.spyOn(client, "close"));
  await expect(server.connect({ signal: AbortSignal.abort() })).rejects.toThrow();
  expect(existsSync(server.dataDir!)).toBe(true);
  await server.close();
  for (const close of closes) expect(close).toHaveBeenCalled();
  expect(existsSync(server.dataDir!)).toBe(false);
});

test("closing succeeds if the directory is gone already", async () => {
  await using server = await startTestServer({ storage: "disk" });
  await server.stop();
  rmSync(server.dataDir!, { recursive: true });
  await expect(server.close()).resolves.toBeUndefined();
});

test("a pause outlasts neither a restart nor a closed server", async () => {
  await using server = await startTestServer();
  server.pause();
  await server.restart();
  await server.close();
  server.pause();
  await server.start();
  await server.connect();
  expect(server.connectionCount).toBeGreaterThan(0);
});

test("a member with a partial logger serves, and counts its connections", async () => {
  await using ensemble = await startTestEnsemble({ size: 1, log: () => ({ error() {} }) as never });
  await ensemble.connect();
  expect(ensemble.server(1).connectionCount).toBeGreaterThan(0);
});

test("a reservation that gives up releases every lock", async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  const bind = vi.spyOn(Socket.prototype, "bind").mockImplementation(function (
    this: Socket,
    _options,
    bound,
  ) {
    bound!();
    return this;
  });
  const close = vi.spyOn(Socket.prototype, "close");
  const candidates = [0];
  await expect(reservePorts(2, () => candidates.shift() ?? -1)).rejects.toThrow();
  expect(close).toHaveBeenCalledTimes(bind.mock.calls.length);
});
