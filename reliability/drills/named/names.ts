// Name services and proxies.
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { BadMachine } from "../../faults/bad-machine.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { within } from "../site/service.ts";

/** The address of the drill itself, as the servers see it. */
const PROXY_HOST = "192.0.2.254";
const VOTE_DELAY_MS = 50;

/** Kills the leader, and returns the time until all other running members serve again. */
async function failOver(op: Operator): Promise<number> {
  const leader = await op.leader();
  await op.kill(leader);
  const beganMs = performance.now();
  await op.write(1);
  await op.settle();
  return performance.now() - beganMs;
}

function nameServiceDrill(nameService: "failing" | "hanging", voters: number): Drill {
  return {
    name: `leader-dies-with-${nameService}-name-service`,
    summary: `The lookups of ${voters} servers are ${nameService}, and then as many servers die as a quorum allows.`,
    voters,
    byName: true,
    config: { quorumListenOnAllIPs: nameService === "failing" },
    // After 30 s, Java's cache would have expired anyway.
    properties: { "sun.net.inetaddr.ttl": "0", "sun.net.inetaddr.negative.ttl": "0" },
    async run(op) {
      op.hazards.breakNameService(nameService);
      if (voters === 5) await op.kill(1);
      const ms = await failOver(op);
      op.measure("leader change ms", ms);
      op.expect(ms < 5000, "a leader is elected without the name service");
    },
  };
}

/** Accepts every connection, and closes it if nothing listens behind it. */
async function startProxy(host: string, port: number, replyDelayMs: number): Promise<number> {
  const proxy = createServer({ allowHalfOpen: true }, (caller) => {
    const target = connect({ host, port, allowHalfOpen: true });
    caller.pipe(target);
    target.on("data", (bytes) => setTimeout(() => caller.write(bytes), replyDelayMs));
    target.on("end", () => setTimeout(() => caller.end(), replyDelayMs));
    target.on("error", () => caller.destroy());
    caller.on("error", () => target.destroy());
  });
  await once(proxy.listen(0, PROXY_HOST), "listening");
  return (proxy.address() as { port: number }).port;
}

export const DRILLS: readonly Drill[] = [
  nameServiceDrill("failing", 3),
  nameServiceDrill("hanging", 5),
  {
    name: "leader-dies-behind-proxies",
    summary: "The servers reach each other through proxies that accept first, as in a service mesh.",
    async run(op) {
      const lines = new Map<number, string>();
      for (const { id, host, ports } of op.members) {
        const quorum = await startProxy(host, ports.quorum, 0);
        // The larger id dials the election link. With late votes, it listens after the follower has dialed.
        const election = await startProxy(host, ports.election, VOTE_DELAY_MS);
        lines.set(id, `server.${id}=${PROXY_HOST}:${quorum}:${election}`);
      }
      await op.pauseLoad();
      await op.stop();
      for (const server of op.members)
        server.listServers(op.ids.map((id) => (id === server.id ? server.line() : lines.get(id)!)));
      await op.start();
      op.resumeLoad();
      const times: number[] = [];
      for (let round = 0; round < 3; round++) {
        const leader = await op.leader();
        times.push(await failOver(op));
        await op.start(leader);
      }
      op.measure("slowest leader change ms", Math.max(...times));
      op.expect(Math.max(...times) < 2000, "a leader change takes under 2 s");
    },
  },
  {
    name: "one-name-for-all-servers",
    summary: "A shell connects to a name with three addresses, of which the first has no quorum.",
    async run(op) {
      op.site.resolve(
        "zk.test",
        op.members.map(({ host }) => host),
      );
      op.hazards.isolate(1);
      await within(op.site.settings.deadlineMs, async () => (await op.server(1).mode()) === "none");
      const [, ...variables] = new BadMachine(op.site.settings.directory, 0).launcher;
      const entries = variables.map((variable) => variable.split("=") as [string, string]);
      for (const [name, value] of entries) process.env[name] = value;
      let failures = 0;
      for (let run = 0; run < 4; run++) {
        const { code, text } = await op.programs.zkCli("zk.test:2181", "ls", "/");
        if (code === 0) continue;
        failures++;
        op.note(text);
      }
      for (const [name] of entries) delete process.env[name];
      op.note(`${failures} of 4 shells failed`);
      op.expect(failures === 0, "every shell finds a server with a quorum");
    },
  },
  {
    name: "own-name-is-loopback",
    summary: "A server restarts while its name resolves to 127.0.1.1.",
    byName: true,
    async run(op) {
      const server = op.server(1);
      await op.stop(1);
      op.site.resolve("zk1.test", ["127.0.1.1"]);
      server.launch();
      const isLogged = await within(op.site.settings.deadlineMs, () => server.log().includes("127.0.1.1"));
      op.measure("logs without the address", isLogged ? 0 : 1);
      await op.stop(1);
      op.site.resolve("zk1.test", [server.host]);
      await op.start(1);
    },
  },
];
