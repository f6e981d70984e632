import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { reservePorts } from "../../../src/testing/free-ports.ts";
import { startTestEnsemble } from "../../../src/testing/index.ts";
import { reserve } from "../../support/free-port.ts";

/** Whether a new reservation accepts this candidate. Its second candidate is 0, which no other process can hold. */
async function isAvailable(port: number): Promise<boolean> {
  const candidates = [port, 0];
  const { ports, release } = await reservePorts(1, () => candidates.shift()!);
  await release();
  return ports[0] === port;
}

it("a reserved port is not handed out again until it is released", async () => {
  const { ports, release } = await reservePorts(1);
  expect(await isAvailable(ports[0]!)).toBe(false);
  expect(await reserve(ports)).toBe(false);
  await release();
  expect(await isAvailable(ports[0]!)).toBe(true);
});

it("a port in use is skipped", async () => {
  const { ports, release } = await reservePorts(1);
  const server = createServer().listen(ports[0], "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  await release();
  expect(await isAvailable(ports[0]!)).toBe(false);
});

it("a test ensemble keeps the port of a stopped server until it is closed", async () => {
  await using ensemble = await startTestEnsemble();
  const port = Number(ensemble.server(1).connectString.split(":")[1]);
  await ensemble.stop(1);
  expect(await isAvailable(port)).toBe(false);
  await ensemble.close();
  expect(await isAvailable(port)).toBe(true);
});
