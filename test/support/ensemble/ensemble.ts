import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type ServerKind,
  type ServerMode,
  ServerProcess,
  type ServerProcessOptions,
} from "../servers/server-process.ts";
import { until } from "../until.ts";
import {
  type ConfiguredRole,
  freeMemberPorts,
  prepareMember,
  type ServerLine,
  serverLines,
  writeDynamicFile,
} from "./ensemble-files.ts";
import { MemberLink } from "./member-link.ts";
import type { ProductionSetup } from "./production-setup.ts";

export interface MemberOptions
  extends Pick<
    ServerProcessOptions,
    "host" | "launcher" | "command" | "isJoining" | "config" | "systemProperties"
  > {
  readonly kind: ServerKind;
  /** Default "participant". */
  readonly role?: ConfiguredRole;
}

export interface EnsembleProcessesOptions {
  /** Their sids are 1, 2, 3 …, in this order. With equal logs the last participant wins the election. */
  readonly members: readonly (ServerKind | MemberOptions)[];
  /** Keys of every zoo.cfg. */
  readonly config?: ServerProcessOptions["config"];
  readonly systemProperties?: ServerProcessOptions["systemProperties"];
  /**
   * "static" (default): server.N lines in zoo.cfg, no reconfig. "dynamic": in a separate file, with reconfig enabled.
   */
  readonly membership?: "static" | "dynamic";
  /**
   * "proxied": every pair of members has a {@link MemberLink}. Not with dynamic membership, which reveals the real
   * ports.
   */
  readonly links?: "direct" | "proxied";
  /** Another build of our server. */
  readonly program?: string;
  /** Replaces the timing and sizes that suit tests. */
  readonly baseConfig?: ServerProcessOptions["config"];
  /** Where the ensemble's directory is created. Default: the system's temporary directory. */
  readonly scratch?: string;
}

/** "init" stands for exactly what `menagerie init` writes, with {@link EnsembleProcesses.production}. */
type EnsembleShape = EnsembleProcessesOptions | "init";

const CONFIG = {
  tickTime: 500,
  initLimit: 10,
  syncLimit: 5,
  // A busy test machine must cause no election.
  "leaderChange.detectionTime": 0,
  maxSessionTimeout: 60_000,
  maxClientCnxns: 0,
  preAllocSize: 1024,
};

const SERVING_DEADLINE_MS = 40_000;
/** Each poll connects to every member, which competes with their startup for the CPU. */
const POLL_MS = 80;

/** An ensemble of server processes on this machine, of Apache's and our servers in any mix. */
export class EnsembleProcesses<Member extends ServerProcess = ServerProcess> implements AsyncDisposable {
  readonly members: Member[];
  readonly links: readonly MemberLink[];
  readonly #directory: string;
  #production: ProductionSetup | undefined;

  protected constructor(directory: string, members: Member[], links: readonly MemberLink[] = []) {
    this.#directory = directory;
    this.members = members;
    this.links = links;
  }

  /** Creates the files and links, but starts nothing. */
  static async create(options: EnsembleShape): Promise<EnsembleProcesses> {
    if (options === "init") return EnsembleProcesses.#initialise();
    const directory = mkdtempSync(join(options.scratch ?? tmpdir(), "ensemble-"));
    const lines: ServerLine[] = [];
    const wanted = options.members.map(
      (each): MemberOptions => (typeof each === "string" ? { kind: each } : each),
    );
    for (const [index, { role = "participant", host }] of wanted.entries()) {
      lines.push({ sid: index + 1, role, host, ...(await freeMemberPorts()) });
    }
    const links = options.links === "proxied" ? await openLinks(lines) : [];
    const members = lines.map((line, index) => {
      const known = lines.filter((other, place) => other === line || wanted[place]!.isJoining !== true);
      const view = known.map((other) => seenBy(line.sid, other, links));
      return createMember(line, wanted[index]!, view, join(directory, `server-${line.sid}`), options);
    });
    return new EnsembleProcesses(directory, members, links);
  }

  static async #initialise(): Promise<EnsembleProcesses> {
    // Loaded on demand, because it imports the client.
    const { ProductionSetup } = await import("./production-setup.ts");
    const production = await ProductionSetup.write(mkdtempSync(join(tmpdir(), "ensemble-")));
    const ensemble = new EnsembleProcesses(production.directory, production.members);
    ensemble.#production = production;
    return ensemble;
  }

  /** Creates an ensemble and resolves when all members are serving. `ledBy` as in {@link startAll}. */
  static async start(options: EnsembleShape, ledBy?: number): Promise<EnsembleProcesses> {
    const ensemble = await EnsembleProcesses.create(options);
    try {
      await ensemble.startAll(ledBy);
      await ensemble.#production?.startClients();
    } catch (error) {
      await ensemble.dispose();
      throw error;
    }
    return ensemble;
  }

  /** The administrator, the rule, the proxy and the client of the ensemble "init". */
  get production(): ProductionSetup {
    if (this.#production === undefined) throw new Error('only the ensemble "init" has a production set-up');
    return this.#production;
  }

  member(sid: number): Member {
    const member = this.members.find((each) => each.sid === sid);
    if (member === undefined) throw new Error(`no server ${sid}`);
    return member;
  }

  /** All client addresses. */
  get connectString(): string {
    return this.members.map(({ address }) => address).join(",");
  }

  get participants(): readonly ServerProcess[] {
    return this.members.filter(({ role, isJoining }) => role === "participant" && !isJoining);
  }

  /**
   * Starts any stopped members and resolves when all are serving. `ledBy` wins the election: it starts with just enough
   * lower sids for a quorum, and the rest start once it leads. The logs must be equal.
   */
  async startAll(ledBy?: number): Promise<void> {
    if (ledBy !== undefined) {
      const needed = Math.floor(this.participants.length / 2);
      const below = this.participants.filter(({ sid }) => sid < ledBy).slice(-needed);
      if (below.length < needed)
        throw new Error(`server ${ledBy} cannot win: its sid is too low for a quorum`);
      const first = [...below.map(({ sid }) => sid), ledBy];
      this.launch(...first);
      await this.awaitServing(first);
      const leader = await this.leader();
      if (leader.sid !== ledBy) throw new Error(`server ${leader.sid} leads instead of ${ledBy}`);
    }
    const wanted = this.members.filter(({ isJoining }) => !isJoining);
    this.launch(...wanted.filter(({ isRunning }) => !isRunning).map(({ sid }) => sid));
    await this.awaitServing(wanted.map(({ sid }) => sid));
  }

  /** Starts the processes without waiting. */
  launch(...sids: readonly number[]): void {
    for (const sid of sids) this.member(sid).launch();
  }

  /** Starts these and resolves when they serve. */
  async startMembers(...sids: readonly number[]): Promise<void> {
    this.launch(...sids);
    await this.awaitServing(sids);
  }

  async stop(...sids: readonly number[]): Promise<void> {
    await Promise.all(sids.map((sid) => this.member(sid).stop()));
  }

  async kill(...sids: readonly number[]): Promise<void> {
    await Promise.all(sids.map((sid) => this.member(sid).kill()));
  }

  /** Stops the server, starts one of another kind on its directories, and resolves when that serves. */
  async replaceKind(sid: number, kind: ServerKind): Promise<void> {
    const member = this.member(sid);
    await member.stop();
    member.become(kind);
    await this.startMembers(sid);
  }

  /** Each member's reported role, by sid. Each is asked once, so that a silent member does not delay a poll. */
  async roles(): Promise<Map<number, ServerMode>> {
    const modes = this.members.map(async (each) => [each.sid, await each.serverMode(0)] as const);
    return new Map(await Promise.all(modes));
  }

  /** The leader, as soon as exactly one member reports that role. */
  leader(deadlineMs = SERVING_DEADLINE_MS): Promise<ServerProcess> {
    return this.#described("a leader", deadlineMs, async () => {
      const leaders = [...(await this.roles())].filter(([, serverMode]) => serverMode === "leader");
      return leaders.length === 1 ? this.member(leaders[0]![0]) : undefined;
    });
  }

  /** The member that leads in place of `sid`, which may still believe that it does. */
  leaderOtherThan(sid: number, deadlineMs = SERVING_DEADLINE_MS): Promise<ServerProcess> {
    return this.#described(`another leader than ${sid}`, deadlineMs, async () => {
      const leaders = [...(await this.roles())].filter(
        ([other, serverMode]) => serverMode === "leader" && other !== sid,
      );
      return leaders.length === 1 ? this.member(leaders[0]![0]) : undefined;
    });
  }

  /**
   * Resolves when these members (default: all) are serving, and the ensemble has exactly one leader. A second leader is
   * a stale one.
   */
  async awaitServing(
    sids: readonly number[] = this.members.map(({ sid }) => sid),
    deadlineMs = SERVING_DEADLINE_MS,
  ): Promise<void> {
    await this.#described(`servers ${sids.join(", ")} serve`, deadlineMs, async () => {
      const roles = await this.roles();
      const leaders = [...roles.values()].filter((serverMode) => serverMode === "leader");
      return leaders.length === 1 && sids.every((sid) => SERVING.has(roles.get(sid)!));
    });
  }

  /** Like {@link until}, but a failure shows every server's role and the tail of its log. */
  async #described<T>(
    what: string,
    deadlineMs: number,
    probe: () => Promise<T | undefined | false>,
  ): Promise<T> {
    try {
      return await until(what, probe, deadlineMs, POLL_MS);
    } catch (error) {
      throw new Error(`${(error as Error).message}\n${await this.describe()}`, { cause: error });
    }
  }

  /** Every server's role and the tail of its log. */
  async describe(): Promise<string> {
    const roles = await this.roles();
    const texts = this.members.map((member) => {
      const state = member.isPaused ? "paused" : member.isRunning ? "running" : "ended";
      const log = member.log().split("\n").slice(-15).join("\n");
      return `--- server ${member.sid} (${member.kind}, ${state}): ${roles.get(member.sid)}\n${log}`;
    });
    return texts.join("\n");
  }

  /** The link between two members. */
  link(a: number, b: number): MemberLink {
    const link = this.links.find(({ sids }) => sids.includes(a) && sids.includes(b));
    if (link === undefined) throw new Error(`no proxied link between ${a} and ${b}`);
    return link;
  }

  /** The links from these members to all others. */
  linksAround(...sids: readonly number[]): MemberLink[] {
    return this.links.filter((link) => link.sids.filter((sid) => sids.includes(sid)).length === 1);
  }

  /** Heals all links, resumes paused members, starts stopped ones, and resolves when all are serving. */
  async heal(): Promise<void> {
    for (const link of this.links) link.heal();
    for (const member of this.members) member.resume();
    await this.startAll();
  }

  /** Kills the running members and removes all files. */
  async dispose(): Promise<void> {
    await this.#production?.stopClients();
    await Promise.all(this.members.map((member) => member.kill()));
    await Promise.all(this.links.map((link) => link.close()));
    if (process.env.INTEROP_KEEP === undefined) rmSync(this.#directory, { recursive: true, force: true });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.dispose();
  }
}

const SERVING: ReadonlySet<ServerMode> = new Set(["leader", "follower", "observer"]);

async function openLinks(lines: readonly ServerLine[]): Promise<MemberLink[]> {
  const links: MemberLink[] = [];
  for (const [index, a] of lines.entries()) {
    for (const b of lines.slice(index + 1)) links.push(await MemberLink.open(a, b));
  }
  return links;
}

/** `other`'s line in the configuration of `sid`, with the ports of their link if there is one. */
function seenBy(sid: number, other: ServerLine, links: readonly MemberLink[]): ServerLine {
  const link = links.find(({ sids }) => sids.includes(sid) && sids.includes(other.sid));
  return sid === other.sid || link === undefined ? other : { ...other, ...link.portsFor(sid) };
}

function createMember(
  line: ServerLine,
  member: MemberOptions,
  view: readonly ServerLine[],
  directory: string,
  ensemble: EnsembleProcessesOptions,
): ServerProcess {
  const dataDir = prepareMember(directory, line.sid);
  const membership =
    ensemble.membership === "dynamic"
      ? {
          dynamicConfigFile: writeDynamicFile(directory, view),
          reconfigEnabled: true,
          standaloneEnabled: false,
        }
      : serverLines(ensemble.members.length > 1 ? view : []);
  return new ServerProcess(
    member.kind,
    {
      ...member,
      line,
      directory,
      dataDir,
      config: {
        ...(ensemble.baseConfig ?? CONFIG),
        ...membership,
        ...(line.role === "observer" ? { peerType: "observer" } : {}),
        ...ensemble.config,
        ...member.config,
      },
      systemProperties: { ...ensemble.systemProperties, ...member.systemProperties },
      program: ensemble.program,
    },
    line.client,
  );
}
