// A client probe uses one client library and counts what its sessions observe. This one uses ours;
// ClientProbe.java, client_probe.py and client_probe.c do the same. Each command on standard input gets a one-line reply:
//
//   open PATH SERVERS   opens a session that keeps writing to the new znode PATH
//   report              waits until each session works, and prints `PATH PAUSE-MS COUNT...` for each, separated by
//                       semicolons. The figures cover the time since the last report; client-probes.ts names
//                       the counts
//   close               closes all sessions
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as wait } from "node:timers/promises";

const { connect }: typeof import("../../../src/client/index.ts") = await import(
  join(process.cwd(), "dist/client.js")
);

/** The workloads of the proxy ask for moves. Those of leader changes measure the servers alone. */
const failover = process.argv[2] === "true" ? "transparent" : "reconnect";

const WRITES = 4;
const REST_MS = 5;
const EVENT_TIMEOUT_MS = 5000;

const noFigures = () => ({
  pauseMs: 0,
  disconnects: 0,
  suspended: 0,
  latch: 0,
  failed: 0,
  wrong: 0,
  missed: 0,
});

class Session {
  readonly ended: Promise<void>;
  isClosing = false;
  readonly #zk: Awaited<ReturnType<typeof connect>>;
  readonly #path: string;
  #figures = noFigures();
  #begun = 0;
  #succeeded = 0;
  #version = 0;
  /** Failed writes since the last acknowledged one. Each may have taken effect. */
  #unknown = 0;

  constructor(zk: Awaited<ReturnType<typeof connect>>, path: string) {
    this.#zk = zk;
    this.#path = path;
    zk.on("state", (state) => {
      if (state === "suspended") this.#figures.disconnects++;
    });
    this.ended = this.#run();
  }

  async report(): Promise<string> {
    for (const begun = this.#begun; this.#succeeded <= begun;) await wait(1);
    const figures = Object.values(this.#figures);
    this.#figures = noFigures();
    return [this.#path, ...figures].join(" ");
  }

  async #run(): Promise<void> {
    while (!this.isClosing) {
      const startedAt = performance.now();
      while (!(await this.#burst())) await wait(REST_MS);
      this.#figures.pauseMs = Math.max(this.#figures.pauseMs, performance.now() - startedAt);
      this.#succeeded = this.#begun;
      await wait(REST_MS);
    }
    await this.#zk.close();
  }

  /** Pipelines a read that sets a watch and the writes that fire it. Returns whether all calls succeeded. */
  async #burst(): Promise<boolean> {
    this.#begun++;
    let hasFired = false;
    const read = this.#zk.get(this.#path, { watch: () => void (hasFired = true) }).catch(() => undefined);
    const writes = Array.from({ length: WRITES }, () => this.#zk.set(this.#path, "x").catch(() => undefined));
    let failed = (await read) === undefined ? 1 : 0;
    for (const stat of await Promise.all(writes)) {
      if (stat === undefined) {
        failed++;
        this.#unknown++;
        continue;
      }
      const skipped = stat.version - this.#version - 1;
      if (skipped < 0 || skipped > this.#unknown) this.#figures.wrong++;
      this.#version = stat.version;
      this.#unknown = 0;
    }
    this.#figures.failed += failed;
    if (failed > 0) return false;
    for (const end = performance.now() + EVENT_TIMEOUT_MS; !hasFired && performance.now() < end;)
      await wait(1);
    if (!hasFired) this.#figures.missed++;
    return true;
  }
}

const sessions: Session[] = [];
for await (const line of createInterface({ input: process.stdin })) {
  const [command, path = "", servers = ""] = line.split(" ");
  if (command === "open") {
    const zk = await connect(servers, { sessionTimeoutMs: 30_000, failover });
    await zk.create(path);
    sessions.push(new Session(zk, path));
  } else if (command === "close") {
    for (const session of sessions) session.isClosing = true;
    await Promise.all(sessions.splice(0).map(({ ended }) => ended));
  }
  console.log(
    command === "report" ? (await Promise.all(sessions.map((each) => each.report()))).join(";") : "ok",
  );
}
process.exit(0);
