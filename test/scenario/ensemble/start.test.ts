import { once } from "node:events";
import { readdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";
import type { Network } from "../../../src/base/ports.ts";
import { connect } from "../../../src/client/connect.ts";
import { createNodeNetwork } from "../../../src/transport/server-links/node-network.ts";
import { newDisk } from "../../support/data/storage.ts";
import { freePort } from "../../support/free-port.ts";
import { InProcessEnsemble } from "../../support/servers/in-process-ensemble.ts";

/** Members of an ensemble in one process, over real sockets and real directories. */

let ensemble: InProcessEnsemble;
const clients: Awaited<ReturnType<typeof connect>>[] = [];

afterEach(async () => {
  await Promise.all(clients.splice(0).map((client) => client.close()));
  await ensemble.end();
});

async function client(...ids: number[]) {
  const hosts = ids.map((id) => `127.0.0.1:${ensemble.member(id).clientPort}`).join(",");
  const connected = await connect(hosts, { sessionTimeoutMs: 10_000 });
  clients.push(connected);
  return connected;
}

/** A server's warnings and errors, except those caused by a slow machine. */
function problems(id: number): string[] {
  const { log } = ensemble.member(id);
  const isOfMachine = (message: string): boolean => /^this process did not run:/.test(message);
  return [...log.messages("warn"), ...log.messages("error")].filter((message) => !isOfMachine(message));
}

describe("a member that must not start", () => {
  it("is not in the server list", async () => {
    ensemble = await InProcessEnsemble.create(3);
    writeFileSync(join(ensemble.member(1).dataDir, "myid"), "9");
    await expect(ensemble.start(1)).rejects.toMatchObject({
      exitCode: 1,
      message: expect.stringContaining("My id 9 not in the peer list"),
    });
  });

  it("has epochs that do not match its data", async () => {
    ensemble = await InProcessEnsemble.create(3);
    await ensemble.start();
    await ensemble.untilServing();
    await ensemble.stop(1);
    const file = join(ensemble.member(1).dataDir, "version-2/acceptedEpoch");
    writeFileSync(file, "0");
    await expect(ensemble.start(1)).rejects.toMatchObject({
      exitCode: 1,
      message: expect.stringContaining("currentEpoch is 1, but acceptedEpoch is 0"),
    });
    // The failed start holds no resources, so the server starts once the problem is fixed.
    writeFileSync(file, "1");
    await ensemble.start(1);
    await ensemble.untilServing();
  });

  it("finds its election port in use, and exits with code 14", async () => {
    ensemble = await InProcessEnsemble.create(3);
    const electionPort = Number(/:(\d+):participant/.exec(ensemble.member(1).line)![1]);
    const portHolder = createServer().listen(electionPort, "127.0.0.1");
    await once(portHolder, "listening");
    try {
      await expect(ensemble.startWith(1, {}, { electionPortBindRetry: "1" })).rejects.toMatchObject({
        exitCode: 14,
        message: expect.stringContaining("the port is in use"),
      });
    } finally {
      portHolder.close();
    }
    await ensemble.start();
    await ensemble.untilServing();
  });
});

describe("three servers", () => {
  it("elect a leader, replicate, and survive the loss of one", async () => {
    ensemble = await InProcessEnsemble.create(3);
    await ensemble.start();
    const leader = await ensemble.untilServing();
    const [a, b] = await Promise.all(ensemble.ids.filter((id) => id !== leader).map((id) => client(id)));
    await a!.create("/a", { data: "one" });
    await b!.sync("/a");
    expect((await b!.get("/a")).data).toEqual(Buffer.from("one"));

    await ensemble.stop(leader);
    await ensemble.until("a new leader", () => Object.values(ensemble.roles()).includes("leader"));
    await ensemble.untilServing();
    await a!.set("/a", "two");

    await ensemble.start(leader);
    await ensemble.untilServing();
    const c = await client(leader);
    expect((await c.get("/a")).data).toEqual(Buffer.from("two"));
  });

  it("serve when the first address of each cannot be bound, and log that address", async () => {
    ensemble = await InProcessEnsemble.create(3);
    const missing: number[] = [];
    const entries: Record<string, string> = { "multiAddress.enabled": "true" };
    for (const id of ensemble.ids) {
      const quorumPort = await freePort();
      const electionPort = await freePort();
      missing.push(quorumPort, electionPort);
      entries[`server.${id}`] = `127.0.0.1:${quorumPort}:${electionPort}|${ensemble.member(id).line}`;
    }
    const network = createNodeNetwork();
    const failingNetwork: Network = {
      dial: (...dial) => network.dial(...dial),
      listen: async (at, accepted) => {
        if (missing.includes(at.port)) throw new Error(`cannot listen on port ${at.port}`);
        return await network.listen(at, accepted);
      },
    };
    await Promise.all(ensemble.ids.map((id) => ensemble.startWith(id, { network: failingNetwork }, entries)));
    const leader = await ensemble.untilServing();
    await (await client(...ensemble.ids)).create("/a");
    const unopened = (what: string): string => `the ${what} cannot be opened, trying again every second`;
    await ensemble.until("the quorum port that is not open is named", () =>
      problems(leader).some((line) => line.startsWith(unopened("quorum port"))),
    );
    for (const id of ensemble.ids) expect(problems(id).join()).toContain(unopened("election port"));
  });

  it("resynchronise a wiped member with a snapshot, which it stores on disk", async () => {
    ensemble = await InProcessEnsemble.create(3, { forceSnapshotSync: "true" });
    await ensemble.start();
    await ensemble.untilServing();
    const writer = await client(2);
    for (let i = 0; i < 30; i++) await writer.create(`/n${i}`, { data: "x".repeat(1000) });
    await ensemble.stop(1);
    ensemble.wipe(1);
    await ensemble.start(1);
    await ensemble.untilServing();
    expect(ensemble.server(1).view.nodeCount()).toBe(ensemble.server(2).view.nodeCount());
    expect(problems(1)).toEqual([]);
    const reader = await client(1);
    await reader.sync("/");
    expect((await reader.children("/")).children).toHaveLength(31);
    await writer.create("/late");
    await ensemble.stop(1);
    // Its own disk has the snapshot that it received and the txns after it.
    const snapshots = readdirSync(join(ensemble.member(1).dataDir, "version-2")).filter((name) =>
      /^snapshot\.1/.test(name),
    );
    expect(snapshots).toHaveLength(1);
    await ensemble.start(1);
    await ensemble.untilServing();
    expect(ensemble.server(1).view.nodeCount()).toBe(ensemble.server(2).view.nodeCount());
  });

  it("send a snapshot under writes that is consistent with the txns after it", async () => {
    ensemble = await InProcessEnsemble.create(3, { forceSnapshotSync: "true" });
    await ensemble.start();
    await ensemble.untilServing();
    const writer = await client(2);
    const paths = Array.from({ length: 8_000 }, (_, i) => `/n${i}`);
    for (let at = 0; at < paths.length; at += 500) {
      await Promise.all(
        paths.slice(at, at + 500).map((path) => writer.create(path, { data: "x".repeat(500) })),
      );
    }
    await ensemble.stop(1);
    ensemble.wipe(1);
    let isStopped = false;
    const writing = Promise.all(
      Array.from({ length: 50 }, async (_, first) => {
        for (let i = first; !isStopped; i = (i + 50) % paths.length)
          await writer.set(paths[i]!, "y".repeat(500));
      }),
    );
    await ensemble.start(1);
    await ensemble.untilServing();
    isStopped = true;
    await writing;
    // Every txn carries the digest that the tree must have.
    expect(problems(1)).toEqual([]);
    await ensemble.stop(1);
    await ensemble.start(1);
    await ensemble.untilServing();
    expect(problems(1)).toEqual([]);
  });

  it("continue when a member's disk fails, and that member exits with one log line", async () => {
    ensemble = await InProcessEnsemble.create(3);
    const disk = newDisk();
    await disk.makeDirectory(ensemble.member(1).dataDir);
    await Promise.all([ensemble.startWith(1, { disk }), ensemble.start(2, 3)]);
    await ensemble.untilServing();
    const writer = await client(3);
    await writer.create("/before");
    const { 2: second, 3: third } = ensemble.roles();
    const broken = ensemble.server(1);
    disk.cutPowerAt(disk.changes);
    await writer.create("/after");
    const failure = await broken.ended;
    expect(failure?.exitCode).toBe(1);
    expect(failure?.message).toMatch(/^the transaction log cannot be written: /);
    expect(ensemble.roles()).toMatchObject({ 2: second, 3: third });
    await writer.create("/later");
  });
});
