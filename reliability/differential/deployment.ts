import { setTimeout } from "node:timers/promises";
import { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import {
  type ServerKind,
  type ServerProcessOptions,
  startServerProcess,
} from "../../test/support/servers/server-process.ts";
import { Unpacker } from "../../test/support/wire/jute.ts";
import * as wire from "../../test/support/wire/requests.ts";
import { SUPER_DIGEST } from "../../test/support/wire/requests.ts";
import { RecordingConnection, SESSION_TIMEOUT_MS, TIMEOUT_MS } from "./recording-connection.ts";

/** The tick is short so that sessions expire quickly. The limits are long so that a busy machine causes no election. */
const CONFIG = {
  tickTime: 100,
  initLimit: 1200,
  syncLimit: 1200,
  minSessionTimeout: 1,
  maxSessionTimeout: SESSION_TIMEOUT_MS,
  maxClientCnxns: 0,
  forceSync: "no",
  preAllocSize: 1024,
  extendedTypesEnabled: true,
  enforceQuota: true,
  // With a hold, a reconnect can cost a zxid (docs/reference/differences.md), which would shift all later ones.
  "leaderChange.holdTime": 0,
  "DigestAuthenticationProvider.superDigest": SUPER_DIGEST,
};

const systemProperties = {
  "znode.container.checkIntervalMs": "100",
  "znode.container.maxPerMinute": "120",
  "zookeeper.nio.sessionlessCnxnTimeout": String(TIMEOUT_MS),
  "org.slf4j.simpleLogger.defaultLogLevel": "off",
};

/** The servers of one implementation. A super user is connected to each, to prepare and observe the streams. */
export class Deployment {
  /** The client ports, starting with the leader's. */
  readonly ports: number[] = [];
  readonly #admins: RecordingConnection[] = [];
  #processes: { dispose(): Promise<void> } | undefined;

  /** Starts the servers. Call {@link dispose} afterwards, even if this fails. */
  async start(
    kind: ServerKind,
    servers: number,
    settings: ServerProcessOptions["config"] = {},
  ): Promise<void> {
    const options = { config: { ...CONFIG, ...settings }, systemProperties };
    if (servers === 1) {
      const subject = await startServerProcess(kind, { ...options, readyTimeoutMs: TIMEOUT_MS });
      this.#processes = subject;
      this.ports.push(subject.port);
    } else {
      const ensemble = await EnsembleProcesses.create({ ...options, members: Array(servers).fill(kind) });
      this.#processes = ensemble;
      for (const member of ensemble.members) member.launch();
      await ensemble.awaitServing(undefined, 3 * TIMEOUT_MS);
      const leaderFirst = new Set([await ensemble.leader(), ...ensemble.members]);
      for (const { port } of leaderFirst) this.ports.push(port);
    }
    for (const port of this.ports) this.#admins.push(await RecordingConnection.open(port));
    await this.sendAll([wire.auth("digest", "super:secret")]);
  }

  /** Sends requests as the super user, and returns the replies. */
  async sendAll(requests: readonly wire.WireRequest[], server = 0): Promise<Buffer[]> {
    const replies = await this.#admins[server]!.exchange(requests);
    if (replies.length < requests.length) throw new Error(`Server ${server} has stopped serving.`);
    return replies;
  }

  /** Waits until all servers have applied the same txns, and returns the latest zxid. */
  async settle(): Promise<bigint> {
    const deadline = performance.now() + TIMEOUT_MS;
    for (;;) {
      const replies = await Promise.all(this.ports.map((_, server) => this.sendAll([wire.ping], server)));
      const zxids = replies.map(([reply]) => reply!.readBigInt64BE(4));
      if (new Set(zxids).size === 1) return zxids[0]!;
      if (performance.now() > deadline) throw new Error(`The servers stay at different zxids: ${zxids}.`);
      // Polling again immediately would take CPU time from the lagging server.
      await setTimeout(1);
    }
  }

  /** The paths of all znodes that streams have created, with parents before their children. */
  async paths(): Promise<string[]> {
    const found: string[] = [];
    for (let level = ["/t", "/zookeeper/quota/t"]; level.length > 0;) {
      const replies = await this.sendAll(level.map((path) => wire.getChildren(path)));
      level = level.flatMap((path, index) => {
        const reply = new Unpacker(replies[index]!.subarray(12));
        if (reply.int() !== 0) return [];
        found.push(path);
        return reply.vector(() => `${path}/${reply.string()}`)!.sort();
      });
    }
    return found;
  }

  /** Replaces what the previous stream has left with an empty `/t`. */
  async reset(): Promise<void> {
    const deletes = (await this.paths()).reverse().map((path) => wire.remove(path));
    // A quota applies until its deletion has been applied, so the create is not pipelined.
    const replies = [...(await this.sendAll(deletes)), ...(await this.sendAll([wire.create("/t")]))];
    if (replies.some((reply) => reply.readInt32BE(12) !== 0))
      throw new Error("The tree could not be cleared.");
  }

  /** Stops the servers and deletes their files. */
  async dispose(): Promise<void> {
    await this.#processes?.dispose();
  }
}
