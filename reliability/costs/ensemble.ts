import { basename } from "node:path";
import { text } from "node:stream/consumers";
import type { Clock, DiskError } from "../../src/base/ports.ts";
import type * as Server from "../../src/server/index.ts";
import { visitRecords } from "../../src/storage/log/log-reader.ts";
import { pause } from "./application/feature.ts";
import { type Counts, FLOWS } from "./costs.ts";
import { CountingDisk, withErrorsOf } from "./virtual/disk.ts";
import { HOST, type Tap, type VirtualTcp } from "./virtual/network.ts";

export const SERVER_IDS = [1, 2, 3];
export const CLIENT_PORTS = SERVER_IDS.map((sid) => 2180 + sid);
const DATA_DIR = "/data";
const FILES = `${DATA_DIR}/version-2`;
const POLL_MS = 100;

/** All other options have the build's defaults. */
const SETTINGS = {
  dataDir: DATA_DIR,
  tickTime: "2000",
  initLimit: "10",
  syncLimit: "5",
  ...Object.fromEntries(
    SERVER_IDS.map((sid, at) => [`server.${sid}`, `${HOST}:${2880 + sid}:${3880 + sid};${CLIENT_PORTS[at]}`]),
  ),
  // The scenario is short, so its snapshots are close together, and its logs are not padded.
  snapCount: "400",
  preAllocSize: "0",
  // The default depends on the machine.
  treeMemoryLimit: String(64 * 1024 * 1024),
  extendedTypesEnabled: "true",
  "admin.enableServer": "false",
  "4lw.commands.whitelist": "mntr",
};

/** What the ensemble takes from a build. */
export interface ServerBuild {
  readonly server: typeof Server;
  readonly DiskError: typeof DiskError;
}

/** Three servers of one build on virtual disks and a virtual network, with the counts of their traffic and files. */
export class CountedEnsemble {
  readonly #build: ServerBuild;
  readonly #clock: Clock;
  readonly #tcp: VirtualTcp;
  readonly #disks = SERVER_IDS.map(() => new CountingDisk((path, bytes) => this.#countGrowth(path, bytes)));
  readonly #running = new Map<number, Server.RunningServer>();
  readonly #zxids = new Set<number>();
  #flows = noFlows();

  constructor(build: ServerBuild, clock: Clock, tcp: VirtualTcp) {
    this.#build = build;
    this.#clock = clock;
    this.#tcp = tcp;
    tcp.tap = (port) => (CLIENT_PORTS.includes(port) ? this.#clientTap() : this.#peerTap());
  }

  async start(sid: number): Promise<void> {
    const { server, DiskError } = this.#build;
    const config = server.configFromEntries(SETTINGS, [], (path) =>
      basename(path) === "myid" ? Buffer.from(`${sid}\n`) : undefined,
    );
    // With a clock of its own, a server does not adapt to its share of the processor.
    const ports = { disk: withErrorsOf(DiskError, this.#disks[sid - 1]!), clock: this.#clock };
    const running = await server.startServer(config, ports);
    this.#running.set(sid, running);
    void running.ended.then((failure) => failure && Promise.reject(failure));
  }

  stop(sid: number): Promise<void> {
    return this.#running.get(sid)!.close();
  }

  /** Waits until all servers serve, and returns the leader's id. */
  async leader(): Promise<number> {
    for (;;) {
      const states = (await this.#metrics()).map((metrics) => metrics.get("zk_server_state"));
      if (states.toSorted().join() === "follower,follower,leader") return states.indexOf("leader") + 1;
      await pause(POLL_MS);
    }
  }

  /** Returns the flows since the last call, and the znodes and watches that exist now. */
  async takeCounts(): Promise<Counts> {
    const flows = this.#flows;
    this.#flows = noFlows();
    const earlierTxns = this.#zxids.size;
    for (const disk of this.#disks)
      for (const name of await disk.list(FILES))
        if (name.startsWith("log."))
          await visitRecords({ disk }, `${FILES}/${name}`, ({ zxid }) => void this.#zxids.add(zxid));
    const metrics = await this.#metrics();
    const numbers = (name: string): number[] => metrics.map((each) => Number(each.get(name)));
    return {
      ...flows,
      txns: this.#zxids.size - earlierTxns,
      znodes: Math.max(...numbers("zk_znode_count")),
      watches: numbers("zk_watch_count").reduce((sum, count) => sum + count),
    };
  }

  #metrics(): Promise<Map<string, string>[]> {
    return Promise.all(
      CLIENT_PORTS.map(async (port) => {
        const socket = this.#tcp.connect({ port });
        socket.once("connect", () => socket.write("mntr"));
        const lines = (await text(socket)).split("\n");
        return new Map(lines.map((line) => line.split("\t") as [string, string]));
      }),
    );
  }

  #countGrowth(path: string, bytes: number): void {
    if (basename(path).startsWith("log.")) this.#flows["log bytes"] += bytes;
    else if (basename(path).includes("snapshot")) this.#flows["snapshot bytes"] += bytes;
  }

  #clientTap(): Tap {
    let unread = Buffer.alloc(0);
    return {
      toServer: (bytes) => {
        this.#flows["bytes from clients"] += bytes.length;
        unread = Buffer.concat([unread, bytes]);
        while (unread.length >= 4 && unread.length >= 4 + unread.readUInt32BE()) {
          unread = unread.subarray(4 + unread.readUInt32BE());
          this.#flows.requests++;
        }
      },
      toClient: (bytes) => {
        this.#flows["bytes to clients"] += bytes.length;
      },
    };
  }

  #peerTap(): Tap {
    const count = (bytes: Buffer): void => {
      this.#flows["bytes between servers"] += bytes.length;
    };
    return { toServer: count, toClient: count };
  }
}

function noFlows(): Record<(typeof FLOWS)[number], number> {
  return Object.fromEntries(FLOWS.map((flow) => [flow, 0])) as ReturnType<typeof noFlows>;
}
