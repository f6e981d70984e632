import {
  checkNoSurplus,
  integer,
  listOf,
  rejectSurplus,
  type Schema,
  typed,
} from "../base/arguments/index.ts";
import { MisuseError } from "../base/misuse-error.ts";
import { sleep } from "../base/real-time.ts";
import type { Client, ConnectOptions } from "../client/index.ts";
import { nodeClock } from "../server/node-ports.ts";
import type { SessionIdLike } from "./argument-schemas.ts";
import { sessionIdOf } from "./argument-schemas.ts";
import { type Duration, durationMs } from "./duration.ts";
import { endSession } from "./end-session.ts";
import { reservePorts } from "./free-ports.ts";
import { Lifetime } from "./lifetime.ts";
import { MemoryNetwork } from "./memory-network.ts";
import { settle } from "./settle.ts";
import { temporaryDirectory } from "./temporary-directory.ts";
import { TestClients } from "./test-clients.ts";
import { hostOf, TEST_ENSEMBLE, type TestEnsembleOptions, tickMsOf } from "./test-ensemble-options.ts";
import { type MemberEnvironment, TestMember } from "./test-member.ts";
import { TestTime } from "./test-time.ts";
import { Turns } from "./turns.ts";

const allGroups: Schema<readonly (readonly number[])[]> = listOf(
  listOf(integer(), "server ids"),
  "groups such as [1, 2]",
);
const serverNumber: Schema<number> = typed("a server id", Number.isInteger);
const HOST = "127.0.0.1";
/** Limits how long each step of {@link TestEnsemble.advanceClock} waits for busy servers. See {@link settle}. */
const ROUNDS_MAX = 200;
/** The largest step by which the clock is advanced, regardless of the tick time. */
const STEP_MS_MAX = 200;
const POLL_MS = 5;
/** The timeout of `leader` and `ready`. Their error describes the servers, which a test runner's timeout would not. */
const WAIT_MAX_MS = 20_000;

/**
 * A ZooKeeper ensemble that runs in this process. Clients connect to real TCP ports, while the servers communicate over
 * an in-memory network that a test can partition. Create one with {@link startTestEnsemble}.
 */
export class TestEnsemble implements AsyncDisposable {
  readonly #options: TestEnsembleOptions;
  readonly #time: TestTime;
  readonly #network: MemoryNetwork;
  readonly #members = new Map<number, TestMember>();
  readonly #life = new Lifetime("test ensemble", "startTestEnsemble");
  readonly #clients = new TestClients(this.#life);
  readonly #cleanUp: () => Promise<void>;
  readonly #advances = new Turns();
  #groups: readonly (readonly number[])[] = [];

  /** @internal */
  constructor(
    options: TestEnsembleOptions,
    ports: ReadonlyMap<number, number>,
    root: string,
    cleanUp: () => Promise<void>,
  ) {
    this.#options = options;
    this.#time = new TestTime(nodeClock, tickMsOf(options) / 2);
    this.#network = new MemoryNetwork(this.#time);
    this.#cleanUp = cleanUp;
    const environment: MemberEnvironment = {
      options,
      time: this.#time,
      network: this.#network,
      ports,
      life: this.#life,
      clients: this.#clients,
    };
    for (const sid of ports.keys())
      this.#members.set(sid, new TestMember(sid, `${root}/${sid}`, environment));
  }

  /** Ids of all servers, voters first. */
  get sids(): readonly number[] {
    return [...this.#members.keys()];
  }

  /** The connect string that lists all servers, including stopped ones. */
  get connectString(): string {
    return [...this.#members.values()].map(({ connectString }) => connectString).join(",");
  }

  /** The servers' wall-clock time in milliseconds since 1970, including time added by {@link advanceClock}. */
  get wallMs(): number {
    return this.#time.now().wallMs;
  }

  /**
   * Returns the server with the id `sid`.
   * @throws MisuseError if there is no such server
   */
  server(sid: number): TestMember {
    return this.#member(sid, "server");
  }

  /** Resolves with a connected client that knows all servers. Closing the ensemble also closes the client. */
  connect(options?: ConnectOptions): Promise<Client> {
    return rejectSurplus("connect", arguments, 1) ?? this.#clients.connect(this.connectString, options);
  }

  /**
   * Waits until a leader is serving and has a quorum of followers, and resolves with its id. With two voters, the
   * leader's oracle (`oraclePath`) can stand in for the follower.
   * @throws Error after 20 s, with the state of each server
   */
  async leader(): Promise<number> {
    return this.#until("leader", "there is no leader", async () => (await this.#leader())?.sid);
  }

  /**
   * Resolves once there is a leader, and every running server that can reach it is serving and has caught up.
   * @throws Error after 20 s, with the state of each server
   */
  async ready(): Promise<void> {
    await this.#until("ready", "not every server serves", async () => {
      const leader = await this.#leader();
      if (leader === undefined) return undefined;
      return this.#reachableFrom(leader).every((member) => this.#follows(member, leader)) || undefined;
    });
  }

  /**
   * Partitions the network so that only servers in the same group can communicate. A server that is in no group is
   * isolated. The servers detect the partition only by timeout (syncLimit, 500 ms). Clients can still reach every
   * server.
   * @throws MisuseError if a server id is unknown or appears twice
   */
  partition(...groups: readonly (readonly number[])[]): void {
    allGroups.check(groups, "partition", "groups");
    for (const [at, sid] of groups.flat().entries()) {
      this.#member(sid, "partition");
      if (groups.flat().indexOf(sid) < at) throw new MisuseError(`server ${sid} is in the partition twice`);
    }
    this.#groups = groups;
    const byHost = new Map(groups.flatMap((sids, group) => sids.map((sid) => [hostOf(sid), group] as const)));
    this.#network.split((host) => byHost.get(host) ?? host);
  }

  /** Removes the partition, so that all servers can reach each other again. */
  heal(): void {
    this.#groups = [];
    this.#network.heal();
  }

  /** Simulates a crash of server `sid`. Its connections break, and anything not yet written to its disk is lost. */
  async kill(sid: number): Promise<void> {
    await this.#member(sid, "kill").kill();
  }

  /** Stops server `sid` gracefully, after it has finished the requests that it accepted. */
  async stop(sid: number): Promise<void> {
    await this.#member(sid, "stop").stop();
  }

  /**
   * Starts server `sid` again with the same data and port, stopping it first if it is running. Use {@link ready} to
   * wait until it has rejoined.
   */
  async restart(sid: number): Promise<void> {
    await this.#member(sid, "restart").restart();
  }

  /**
   * Advances the clock of all servers. The clock moves in small steps so that the servers stay in contact, but client
   * requests are held back. Sessions therefore expire, up to two ticks (200 ms) after their timeout. Expired TTL znodes
   * and empty containers are deleted, and partitions are detected. Resolves once all of that has happened.
   *
   * With three servers, advancing by an hour takes about 5 s, and by a day about 2 minutes.
   * `settings: { tickTime: 2000 }` is ten times faster, but sessions then expire up to 4 s after their timeout, and a
   * partition is detected after 10 s.
   * @param duration milliseconds, or a string such as `"30s"` or `"5m"`
   */
  async advanceClock(duration: Duration): Promise<void> {
    const ms = durationMs(duration, "advanceClock");
    if (this.#life.hasEnded) return;
    await this.#advances.take(() => this.#advance(ms));
  }

  /**
   * Expires a session as if it had timed out. Resolves once its ephemeral znodes are deleted on every server that can
   * reach the leader.
   * @param id `client.session.id`, or another client library's session id as a bigint or 8 bytes
   * @throws Error if there is no such session
   */
  async expireSession(id: SessionIdLike): Promise<void> {
    this.#life.check("expireSession");
    const leader = this.server(await this.leader());
    await endSession(HOST, leader.port, sessionIdOf(id, "expireSession"));
    await this.ready();
  }

  /**
   * Closes the clients created by {@link connect}, stops the servers and deletes their data. Afterwards the calls that
   * need a server fail with a MisuseError, until `start` or `restart` starts servers again.
   */
  close(): Promise<void> {
    return this.#life.end(async () => {
      await this.#clients.close();
      // Kill the servers, because a graceful stop cannot finish pending requests once the quorum is gone.
      await Promise.all([...this.#members.values()].map((member) => member.kill()));
      await this.#cleanUp();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @internal */
  async start(): Promise<void> {
    await Promise.all([...this.#members.values()].map((member) => member.start()));
    // There are no sessions yet that could expire, so fast-forward through the first election.
    for (let step = 0; step < 1000 && (await this.#leader()) === undefined; step++) {
      this.#time.advance(10);
      await this.#settle();
    }
    await this.ready();
  }

  async #advance(ms: number): Promise<void> {
    // Servers ping each other every half tick. A longer step would make them time out, or the leader would treat it as
    // a stall of its own process and expire no session until it had heard from the others.
    const stepMs = Math.min(STEP_MS_MAX, tickMsOf(this.#options) / 2);
    const members = [...this.#members.values()];
    // The steps take real time, so hold back client frames. Otherwise a client could keep its session alive with a
    // ping, or open a new session after the expiry and lose that one too.
    for (const member of members) member.hearClients(false);
    // On a busy machine, real time would make a step longer than half a tick.
    this.#time.followRealTime(false);
    try {
      for (let leftMs = ms; leftMs > 0; leftMs -= stepMs) {
        this.#life.check("advanceClock");
        // Overdue timers must not be late by another step.
        if (leftMs === ms) await this.#settle();
        this.#time.advance(Math.min(stepMs, leftMs));
        await this.#settle();
      }
    } finally {
      this.#time.followRealTime(true);
      for (const member of members) member.hearClients(true);
    }
  }

  #member(sid: number, call: string): TestMember {
    serverNumber.check(sid, call, "sid");
    const member = this.#members.get(sid);
    if (member === undefined)
      throw new MisuseError(`${call}: there is no server ${sid}; there are ${this.sids.join(", ")}`);
    return member;
  }

  #running(): TestMember[] {
    return [...this.#members.values()].filter(({ isRunning }) => isRunning);
  }

  async #leader(): Promise<TestMember | undefined> {
    const { size = 3 } = this.#options;
    // The role alone proves nothing: a leader that is cut off keeps it until its timeout, also without a grant.
    const granted = new Set<TestMember>();
    if (size === 2) for (const member of this.#running()) if (await member.hasGrant()) granted.add(member);
    return this.#running().find((leader) => {
      if (leader.role !== "leader") return false;
      const voters = this.#reachableFrom(leader).filter(({ sid }) => sid <= size);
      const following = voters.filter((voter) => voter.role !== null && voter.leaderSid === leader.sid);
      return following.length > size / 2 || granted.has(leader);
    });
  }

  #follows(member: TestMember, leader: TestMember): boolean {
    const serves = member.role !== null && member.role !== "read-only";
    return serves && member.leaderSid === leader.sid && member.lastZxid >= leader.lastZxid;
  }

  #reachableFrom({ sid }: TestMember): TestMember[] {
    return this.#running().filter((member) => this.#network.reaches(hostOf(sid), hostOf(member.sid)));
  }

  #settle(): Promise<void> {
    const disks = this.#running().map(({ disk }) => disk);
    return settle(this.#time, disks, ROUNDS_MAX);
  }

  async #until<T>(call: string, problem: string, probe: () => Promise<T | undefined>): Promise<T> {
    const endMs = nodeClock.now().elapsedMs + WAIT_MAX_MS;
    for (;;) {
      this.#life.check(call);
      const found = await probe();
      if (found !== undefined) return found;
      if (nodeClock.now().elapsedMs > endMs)
        throw new Error(`within ${WAIT_MAX_MS} ms ${problem}: ${this.#describe()}`);
      await sleep(POLL_MS);
    }
  }

  #describe(): string {
    const roles = [...this.#members.values()].map(({ sid, isRunning, role }) => {
      return `server ${sid} ${isRunning ? (role ?? "serves nobody") : "does not run"}`;
    });
    const groups = this.#groups.map((sids) => `[${sids.join(", ")}]`).join(" and ");
    return `${roles.join(", ")}${groups === "" ? "" : `; the network is cut between ${groups}`}`;
  }
}

/**
 * Starts an empty ensemble in this process, on free ports. Resolves once it has a leader and all servers are serving.
 *
 * @example
 * ```ts
 * await using zk = await startTestEnsemble({ size: 3 });
 * const client = await zk.connect();
 * await zk.kill(await zk.leader());
 * await zk.ready();
 * await client.create("/still-there");
 * ```
 *
 * @throws MisuseError if an option is invalid, or a setting is unknown or not allowed here
 * @throws ConfigError if a setting has an invalid value
 * @throws ServerFailure if a server cannot start
 */
export async function startTestEnsemble(options?: TestEnsembleOptions): Promise<TestEnsemble> {
  checkNoSurplus("startTestEnsemble", arguments, 1);
  const complete = TEST_ENSEMBLE.read(options, "startTestEnsemble");
  const { size, observers, storage } = complete;
  const { path, remove } =
    storage === "disk" ? await temporaryDirectory() : { path: "/data", remove: async () => {} };
  const { ports, release } = await reservePorts(size + observers).catch(async (error) => {
    await remove();
    throw error;
  });
  const bySid = new Map(ports.map((port, at) => [at + 1, port]));
  const ensemble = new TestEnsemble(complete, bySid, path, () => release().then(remove));
  try {
    await ensemble.start();
  } catch (error) {
    await ensemble.close();
    throw error;
  }
  return ensemble;
}
