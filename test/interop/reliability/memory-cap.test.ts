// These tests need root on Linux, as the other interop tests do. They limit only the servers that they start.
import { rmSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { freePort } from "../../support/free-port.ts";
import { startMainClass } from "../../support/servers/main-class.ts";
import { MemoryCgroup } from "../../support/servers/memory-cgroup.ts";
import { temporaryDirectory } from "../../support/servers/test-server.ts";

const CAP_BYTES = 384 * 1024 * 1024;
const DATA = Buffer.alloc(500_000, 1);
/** 1.5 times as much as fits. */
const ZNODES = Math.ceil((1.5 * CAP_BYTES) / DATA.length);
const IN_FLIGHT = 32;

/** Returns the shell command that puts a process under the cap: a cgroup below our own, or else a resource limit. */
function cap(): { prelude: string; isCgroup: boolean } {
  try {
    const cgroup = new MemoryCgroup("test", CAP_BYTES);
    onTestFinished(() => cgroup.remove());
    return { prelude: cgroup.prelude, isCgroup: true };
  } catch (error) {
    console.warn(`using ulimit, because no cgroup can be made: ${(error as Error).message}`);
    // Thread stacks and reserved pages count towards this limit too.
    return { prelude: `ulimit -c 0 -d ${(CAP_BYTES * 1.4) >> 10}`, isCgroup: false };
  }
}

async function cappedServer(isGuarded: boolean) {
  const { prelude, isCgroup } = cap();
  const port = await freePort();
  const dataDir = temporaryDirectory("cap");
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const flags = ["-Dzookeeper.admin.enableServer=false"];
  if (!isGuarded || !isCgroup) flags.push(`-Dzookeeper.treeMemoryLimit=${isGuarded ? CAP_BYTES / 3 : 0}`);
  return async () => {
    const server = await startMainClass(port, dataDir, { prelude, flags });
    onTestFinished(async () => void (await server.end("SIGKILL")));
    const zk = await connect(`127.0.0.1:${port}`, { requestDeadlineMs: 60_000 });
    onTestFinished(() => zk.close().catch(() => {}));
    return { server, zk };
  };
}

/** Runs pipelined writes until one fails with anything but APIERROR. Returns how many have succeeded. */
async function flood(count: number, write: (index: number) => Promise<unknown>): Promise<number> {
  let next = 0;
  let written = 0;
  const lane = async (): Promise<void> => {
    while (next < count) {
      const code = await write(next++).then(
        () => "OK",
        (error) => error.code,
      );
      if (code === "OK") written++;
      else if (code !== "APIERROR") next = count;
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
  return written;
}

const fill = (zk: Client) => flood(ZNODES, (index) => zk.create(`/n${index}`, { data: DATA }));

it("without the guard, a client's writes crash a server that has a memory cap", async () => {
  const { server, zk } = await (await cappedServer(false))();
  void server.exited.then(() => zk.close().catch(() => {}));
  expect(await fill(zk)).toBeLessThan(ZNODES);
  expect(await server.exited).not.toBe(0);
}, 120_000);

it("with the guard, the server survives the same writes, rewrites and a restart", async () => {
  const start = await cappedServer(true);
  const { server, zk } = await start();
  const count = await fill(zk);
  expect(count * DATA.length).toBeGreaterThan(CAP_BYTES * 0.3);
  // Each smaller value needs a new allocation, and leaves the old one to the garbage collector.
  const shrink = (index: number) =>
    zk.set(`/n${index % count}`, DATA.subarray(1 + Math.floor(index / count)));
  expect(await flood(2 * count, shrink)).toBe(2 * count);
  expect(server.log()).toContain("the tree is full");
  await zk.close();
  expect(server.child.exitCode ?? server.child.signalCode).toBeNull();
  await server.end("SIGKILL");

  const restarted = (await start()).zk;
  expect((await restarted.children("/")).children).toHaveLength(count + 1);
  await flood(count >> 1, (index) => restarted.delete(`/n${index}`));
  await restarted.create("/again", { data: DATA });
}, 120_000);
