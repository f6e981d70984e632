// Direct, moving and proxied clients with SASL logins go through one fault. The last two may not be worse off.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROUTES, RouteOutcome, regressionsOf } from "../../../sim/moves/route-outcome.ts";
import { connectLazily } from "../../../src/client/connect.ts";
import type { Client } from "../../../src/client/index.ts";
import { ProxyProcess } from "../../../test/support/servers/proxy-process.ts";
import type { Drill } from "../drill.ts";
import type { Operator } from "../operator.ts";
import { eventually, must } from "../procedures.ts";

const TIMEOUT_MS = 10_000;
const THINK_MS = 200;
const JAAS = "java.security.auth.login.config";
const MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule required";
const LOGIN = { mechanism: "DIGEST-MD5", username: "app", password: "s3cr3t" } as const;

function write(op: Operator, name: string, text: string): string {
  const file = join(op.site.settings.directory, name);
  writeFileSync(file, text, { mode: 0o600 });
  return file;
}

function setUser(op: Operator, id: number, user: string): void {
  const jaas = write(op, `server-${id}.conf`, `Server { ${MODULE} user_${user}="${LOGIN.password}"; };`);
  op.server(id).properties = { [JAAS]: jaas, "zookeeper.fips-mode": "false" };
}

/** Writes until the client has ended. */
async function keepWriting(op: Operator, client: Client, endWait: (sinceMs: number) => void): Promise<void> {
  let sinceMs = performance.now();
  while (client.state !== "closed" && client.state !== "authFailed") {
    const isWritten = await client.set("/", "").then(
      () => true,
      () => false,
    );
    endWait(sinceMs);
    await op.wait(THINK_MS);
    if (isWritten) sinceMs = performance.now();
  }
}

function compared(
  name: string,
  summary: string,
  fault: (op: Operator, first: number, second: number) => unknown,
): Drill {
  return {
    name: `routes-${name}`,
    summary,
    config: {
      maxClientCnxns: 0,
      "authProvider.1": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
    },
    startsStopped: true,
    async run(op) {
      for (const id of op.ids) setUser(op, id, LOGIN.username);
      must(await op.start(), "starting the servers");
      await op.startClients();
      const addresses = op.members.map(({ address }) => address);
      const jaas = write(
        op,
        "client.conf",
        `Client { ${MODULE} username="${LOGIN.username}" password="${LOGIN.password}"; };`,
      );
      const configuration = write(op, "client.properties", `${JAAS}=${jaas}`);
      await using proxy = await ProxyProcess.start(
        addresses.join(),
        "--sasl-moves-only",
        "--client-configuration",
        configuration,
      );
      await eventually(op, async () => (await proxy.spread()).length === addresses.length);
      const outcomes = {
        direct: new RouteOutcome(),
        moving: new RouteOutcome(),
        proxied: new RouteOutcome(),
      };
      const clients: Client[] = [];
      const writers: Promise<void>[] = [];
      const addClients = (measure: "waitMs" | "connectMs"): void => {
        for (const route of ROUTES) {
          for (const at of addresses.keys()) {
            const listed = [...addresses.slice(at), ...addresses.slice(0, at)].join();
            const client = connectLazily(route === "proxied" ? proxy.address : listed, {
              sessionTimeoutMs: TIMEOUT_MS,
              failover: route === "moving" ? "transparent" : "reconnect",
              serverOrder: "asListed",
              sasl: LOGIN,
            });
            const outcome = outcomes[route];
            if (measure === "waitMs") outcome.follow(client);
            clients.push(client);
            writers.push(
              keepWriting(op, client, (sinceMs) => outcome.waited(measure, performance.now() - sinceMs)),
            );
          }
        }
      };
      try {
        addClients("waitMs");
        must(await eventually(op, () => clients.every(({ state }) => state === "connected")), "connecting");
        await fault(op, ...((await op.followers()) as [number, number]));
        addClients("connectMs");
        await op.wait(1.5 * TIMEOUT_MS);
      } finally {
        await Promise.all([...clients.map((client) => client.close()), ...writers]);
      }
      op.note(`${JSON.stringify(outcomes)}\n${proxy.log}`);
      const regressions = regressionsOf(TIMEOUT_MS, outcomes);
      op.expect(
        regressions.length === 0,
        ["no route is worse than the direct one", ...regressions].join("; "),
      );
    },
  };
}

export const DRILLS: readonly Drill[] = [
  compared("dead-machine", "A follower falls silent.", (op, first) => op.freeze(first)),
  compared("slow-disks", "A follower is killed while every flush takes 1 s.", (op, first) => {
    for (const id of op.ids) op.hazards.slowDisk(id, 1000);
    return op.kill(first);
  }),
  compared("lagging-member", "A follower behind a link of 100 kB/s falls 6 s behind.", async (op, first) => {
    op.hazards.slowLink(await op.leader(), first, 100_000);
    await op.write(30, Buffer.alloc(20_000));
  }),
  compared(
    "rejected-login",
    "One follower loses the clients' user, and the other is killed.",
    async (op, first, second) => {
      must(await op.restart(first, () => setUser(op, first, "other")), "restarting a follower");
      await op.kill(second);
    },
  ),
];
