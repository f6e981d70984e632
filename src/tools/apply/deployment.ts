import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { sleep } from "../../base/real-time.ts";
import type { ConnectOptions } from "../../client/index.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import { memberLines } from "../../core/quorum/membership-text.ts";
import { isServing } from "../../monitor/health-rules.ts";
import { memberAt } from "../../monitor/remote-member.ts";
import type { States } from "../rollout/readiness.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { type ServerPool, serverPoolOf } from "../rollout/server-pool.ts";
import { EnsembleFiles, type HostFiles } from "./directory/ensemble-files.ts";
import {
  ADMIN,
  AUTHORITIES,
  CLIENT_CERTS,
  type EnsemblePlan,
  HOST_SCRIPT,
  type PlannedServer,
  QUORUM_CERTS,
  serverLine,
  withMembers,
} from "./directory/ensemble-plan.ts";
import { recordPlan } from "./directory/host-folders.ts";
import { firstMembers } from "./directory/server-files.ts";
import { HostCertificates } from "./host-certificates.ts";
import { describeChanges } from "./host-changes.ts";
import { type HostShell, HostUnreachableError } from "./host-shell.ts";
import { type HostState, parseHostState, tagged } from "./host-state.ts";
import { hostScript } from "./script/host-script.ts";

export interface DeploymentOptions {
  readonly skippedIds: readonly number[];
  readonly retiresCas: boolean;
  readonly timeoutSeconds: number;
}

/** A step of the host script that takes the new files. */
export type FileStep = "check" | "certificates" | "install";

/** Enough for an election that is under way. */
const READ_ATTEMPTS = 4;
const READ_PAUSE_MS = 1000;

/** An ensemble's hosts: what they have, and what they should have. Its methods throw RolloutStoppedError. */
export class Deployment {
  plan: EnsemblePlan;
  readonly files: EnsembleFiles;
  readonly certificates: readonly HostCertificates[];
  readonly options: DeploymentOptions;
  /** From the running ensemble, or else the latest that a host has stored. */
  membership: Membership | undefined;
  readonly #shell: HostShell;
  readonly #surveyed = new Map<string, HostState>();
  /** By host: the files that were added there, and are to be removed. */
  readonly #discarded = new Map<string, string[]>();

  constructor(plan: EnsemblePlan, shell: HostShell, options: DeploymentOptions) {
    this.plan = plan;
    this.files = new EnsembleFiles(plan);
    this.certificates = AUTHORITIES.map((authority) => new HostCertificates(plan.directory, authority));
    this.options = options;
    this.#shell = shell;
  }

  /** The hosts that are not skipped, as they were last seen. */
  get hosts(): HostState[] {
    return this.#included.map((host) => ({ ...this.#surveyed.get(host.name)!, id: host.id }));
  }

  /** The administrator's certificate. Without it, no server can be read. */
  get client(): ConnectOptions {
    const [ca, cert] = ["truststore.pem", "keystore.pem"]
      .map((name) => join(this.plan.directory, CLIENT_CERTS, ADMIN, name))
      .map((path) => (existsSync(path) ? readFileSync(path, "utf8") : undefined));
    return { tls: ca === undefined || cert === undefined ? {} : { ca, cert, key: cert } };
  }

  isJoining({ name }: PlannedServer): boolean {
    return this.plan.joining.includes(name);
  }

  /** The servers on these hosts. A report has its host's id even if the server is down. */
  poolOf(hosts: readonly PlannedServer[]): ServerPool {
    const { client, plan } = this;
    const pool = serverPoolOf(
      hosts.map(({ name }) => memberAt({ host: name, port: plan.ports.client, adminUrl: undefined }, client)),
      client,
    );
    return {
      ...pool,
      read: async () =>
        (await pool.read()).map((state, at) => ({ ...state, serverId: state.serverId ?? hosts[at]!.id })),
    };
  }

  /** Reads all servers. It waits briefly while one of them looks for a leader. */
  async read(): Promise<States> {
    for (let attempt = 1; ; attempt++) {
      const states = await this.poolOf(this.plan.hosts).read();
      const leaders = states.filter(({ role }) => role === "leader" || role === "standalone");
      const isLast = attempt === READ_ATTEMPTS;
      if (leaders.length <= 1 && (isLast || states.every(({ role }) => role !== "looking"))) return states;
      if (isLast)
        throw new RolloutStoppedError(
          `${leaders.map(({ name }) => name).join(" and ")} lead separate ensembles. See menagerie doctor.`,
        );
      await sleep(READ_PAUSE_MS);
    }
  }

  /** Finds the members, and reads the files of their hosts. */
  async survey(): Promise<void> {
    const serving = (await this.read()).filter(isServing);
    for (const { membership } of serving) this.#learn(membership);
    const failures = new Map<string, Error>();
    const isNew = ({ name }: PlannedServer): boolean => !this.#surveyed.has(name) && !failures.has(name);
    for (let host = this.#included.find(isNew); host !== undefined; host = this.#included.find(isNew)) {
      try {
        const { hasData, membership } = await this.show(host);
        if (hasData && serving.length === 0) this.#learn(membership);
      } catch (error) {
        // Another host may know that this one is no longer a member.
        if (!(error instanceof HostUnreachableError)) throw error;
        failures.set(host.name, error);
      }
    }
    const lost = this.#included.find(({ name }) => failures.has(name));
    if (lost !== undefined)
      throw new RolloutStoppedError(
        `${failures.get(lost.name)!.message}\nLeave it out with --skip ${lost.id}. If it is gone for good, run menagerie member remove ${lost.id}.`,
      );
  }

  async show(host: PlannedServer): Promise<HostState> {
    const state = parseHostState(host, await this.run(host, "show"));
    this.#surveyed.set(host.name, state);
    // A data disk can outlive the configuration that lists the members.
    if (state.hasTxns && this.plan.origin === "empty") this.plan = { ...this.plan, origin: null };
    return state;
  }

  /** Asks a server on its own host. */
  async serves(host: PlannedServer): Promise<boolean> {
    return tagged(await this.run(host, "serves"), "fact").includes("serves");
  }

  record(changes: Partial<EnsemblePlan>): void {
    this.plan = { ...this.plan, ...changes };
    recordPlan(this.plan);
  }

  /** Applications need time to change over, but the members' own CA is replaced at once. */
  mayRetire({ authority }: HostCertificates): boolean {
    const { skippedIds, retiresCas } = this.options;
    return skippedIds.length === 0 && (retiresCas || authority.source === QUORUM_CERTS);
  }

  /** The files that a host is to get next. */
  wanted(host: HostState): HostFiles {
    const settings = this.files.settingsOf(host);
    // A lost CA that never had a list cannot get one, and a server with lists would reject its certificates.
    for (const { folders, authority } of this.certificates)
      if (folders.previous()?.lists === "") settings.delete(`${authority.prefix}.crl.location`);
    return Object.assign(
      this.files.of(host, this.#memberLinesFor(host), settings),
      ...this.certificates.map((each) => each.next(host, this.hosts, this.files, this.mayRetire(each))),
    );
  }

  discard({ name }: PlannedServer, file: string): void {
    this.#discarded.set(name, [...(this.#discarded.get(name) ?? []), file]);
  }

  changesOf(host: HostState): string[] {
    const wanted = this.wanted(host);
    return describeChanges(host.live, wanted, [
      ...Object.keys({ ...host.applied, ...host.attempted, ...wanted }),
      ...(this.#discarded.get(host.name) ?? []),
    ]);
  }

  run(host: PlannedServer, step: "show" | "serves" | "commit" | "revert"): Promise<string[]> {
    return this.#runScript(host, this.files.of(host, []), [step]);
  }

  send(
    host: HostState,
    step: FileStep,
    files: HostFiles = this.wanted(host),
    isDown = false,
  ): Promise<string[]> {
    // A server does not start with a stored list that lacks it.
    const isUnlisted =
      this.membership !== undefined &&
      memberOf(host.membership ?? { servers: [], hierarchy: null }, host.id) === undefined;
    const discarded = (this.#discarded.get(host.name) ?? []).map((name) => `--discard=${name}`);
    return this.#runScript(host, files, [
      step,
      ...discarded,
      ...(isUnlisted ? ["--new-members"] : []),
      ...(isDown ? ["--down"] : []),
    ]);
  }

  #runScript(host: PlannedServer, files: HostFiles, args: readonly string[]): Promise<string[]> {
    const script = hostScript(
      this.plan,
      host,
      this.isJoining(host) ? null : this.plan.origin,
      this.options.timeoutSeconds,
    );
    return this.#shell.run(
      host.name,
      { ...files, [HOST_SCRIPT]: Buffer.from(script).toString("latin1") },
      args,
    );
  }

  get #included(): PlannedServer[] {
    return this.plan.hosts.filter(({ id }) => !this.options.skippedIds.includes(id));
  }

  #learn(membership: Membership | undefined): void {
    if (!membership?.servers.length || membership.version <= (this.membership?.version ?? -1)) return;
    this.membership = membership;
    this.plan = withMembers(this.plan, membership);
  }

  #memberLinesFor(host: PlannedServer): string[] {
    if (this.membership === undefined) return firstMembers(this.plan, host);
    const own = memberOf(this.membership, host.id)
      ? []
      : [`server.${host.id}=${serverLine(this.plan, host, "observer")}`];
    return [...memberLines(this.membership), ...own];
  }
}
