import { once } from "node:events";
import { createServer } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { reservePorts } from "../../../src/testing/free-ports.ts";
import { startTestEnsemble } from "../../../src/testing/index.ts";
import { freePort } from "../../support/free-port.ts";

/** The port that a new reservation gets from these candidates. */
async function firstOf(...candidates: number[]): Promise<number> {
  const { ports, release } = await reservePorts(1, () => candidates.shift()!);
  await release();
  return ports[0]!;
}

it("a reserved port is not handed out again until it is released", async () => {
  const port = await freePort();
  const spare = await freePort();
  const reserved = await reservePorts(1, () => port);
  expect(await firstOf(port, spare)).toBe(spare);
  await reserved.release();
  expect(await firstOf(port, spare)).toBe(port);
});

it("a port in use is skipped", async () => {
  const port = await freePort();
  const spare = await freePort();
  const server = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  expect(await firstOf(port, spare)).toBe(spare);
});

it("a test ensemble keeps the port of a stopped server until it is closed", async () => {
  const spare = await freePort();
  await using ensemble = await startTestEnsemble();
  const port = Number(ensemble.server(1).connectString.split(":")[1]);
  await ensemble.stop(1);
  expect(await firstOf(port, spare)).toBe(spare);
  await ensemble.close();
  expect(await firstOf(port, spare)).toBe(port);
});
