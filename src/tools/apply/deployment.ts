import { randomUUID } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { hostAndPort } from "../../base/hosts.ts";
import { sleep } from "../../base/real-time.ts";
import type { ConnectOptions } from "../../client/index.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import { memberLines } from "../../core/quorum/membership-text.ts";
import { isServing } from "../../monitor/health-rules.ts";
import { memberAt } from "../../monitor/remote-member.ts";
import type { States } from "../rollout/readiness.ts";
import { RolloutStoppedError } from "../rollout/rolling-change.ts";
import { type ServerPool, serverPoolOf } from "../rollout/server-pool.ts";
import { type ChangeRecord, describeChange, formatChange, savedChange } from "./change-record.ts";
import { EnsembleFiles, type HostFiles, settingsIn } from "./directory/ensemble-files.ts";
import {
  ADMIN,
  AUTHORITIES,
  CLIENT_CERTS,
  CONFIG_FILE,
  type EnsemblePlan,
  HOST_SCRIPT,
  type PlannedServer,
  pathsOf,
  QUORUM_CERTS,
  serverLine,
  withMembers,
} from "./directory/ensemble-plan.ts";
import { recordPlan } from "./directory/host-folders.ts";
import { firstMembers } from "./directory/server-files.ts";
import { GitCheckout } from "./git-checkout.ts";
import { HostCertificates } from "./host-certificates.ts";
import { describeChanges } from "./host-changes.ts";
import type { HostShell } from "./host-shell.ts";
import { type HostState, parseHostState, settingsAmong, tagged } from "./host-state.ts";
import { hostScript } from "./script/host-script.ts";
import { serviceVariables } from "./service-variables.ts";
import { HostUnreachableError } from "./shell-session.ts";

export interface DeploymentOptions {
  readonly skippedIds: readonly number[];
  readonly retiresCas: boolean;
  readonly timeoutSeconds: number;
  /** Who runs the command, and where. */
  readonly author: string;
}

/** A step of the host script that takes the new files. */
export type FileStep = "check" | "certificates" | "install";

/** A step that finds out whether the hosts share the location of their backups. */
export type ProbeStep = "write-probe" | "find-probe" | "remove-probe";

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
  /** The last change that the directory had seen before this run. */
  readonly seen: ChangeRecord | undefined;
  /** Undefined unless Git tracks the zoo.cfg of the directory. */
  readonly checkout: GitCheckout | undefined;
  /** By host: the release that is installed there, if its server still runs another. */
  readonly upgrades = new Map<string, string>();
  readonly #runId = randomUUID().slice(0, 8);
  readonly #shell: HostShell;
  readonly #surveyed = new Map<string, HostState>();
  /** By host: the files that were added there, and are to be removed. */
  readonly #discarded = new Map<string, string[]>();

  constructor(plan: EnsemblePlan, shell: HostShell, options: DeploymentOptions) {
    this.plan = plan;
    this.files = new EnsembleFiles(plan);
    this.checkout = GitCheckout.at(plan.directory);
    this.seen = savedChange(plan.directory);
    this.certificates = AUTHORITIES.map(
      (authority) => new HostCertificates(plan.directory, authority, this.seen?.cas[authority.source]),
    );
    this.options = options;
    this.#shell = shell;
  }

  /** The hosts that are not skipped, as they were last seen. */
  get hosts(): HostState[] {
    return this.#included.map((host) => ({ ...this.#surveyed.get(host.name)!, id: host.id }));
  }

  /** The CA that signs the clients, and the servers' client ports. */
  get clientCa(): HostCertificates {
    return this.certificates.find(({ authority }) => authority.source === CLIENT_CERTS)!;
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

  /** Resolves with the JSON text of the reply. */
  adminCommand({ name, live }: HostState, command: string): Promise<string> {
    const { ports } = this.plan;
    const settings = settingsAmong(live);
    const address = hostAndPort(name, Number(settings.get("admin.serverPort") ?? ports.admin));
    const adminUrl = `https://${address}${settings.get("admin.commandURL") ?? "/commands"}`;
    return memberAt({ host: name, port: ports.client, adminUrl }, this.client).command(command);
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

  /** Keeps other runs out until this one ends. All lock in the same order, so one of two always succeeds. */
  async lock(): Promise<void> {
    for (const host of this.hosts)
      this.#requireSameChange(parseHostState(host, await this.run(host, "lock")));
  }

  async sendChange(host: HostState, change: ChangeRecord): Promise<void> {
    const record = {
      ".change.json": Buffer.from(formatChange(change)).toString("latin1"),
      ".change-time": `${change.timeMs}\n`,
    };
    await this.#runScript(host, { ...this.files.of(host, []), ...record }, ["record"]);
    this.#surveyed.set(host.name, { ...host, change });
  }

  #requireSameChange({ name, change }: HostState): void {
    const before = this.#surveyed.get(name);
    if (before !== undefined && change !== undefined && change.timeMs !== before.change?.timeMs)
      throw new RolloutStoppedError(
        `${name} has been changed in the meantime, by ${describeChange(change)}.`,
      );
  }

  async show(host: PlannedServer): Promise<HostState> {
    const state = parseHostState(host, await this.run(host, "show"));
    this.#requireSameChange(state);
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
  mayRetire(certificates: HostCertificates): boolean {
    const { skippedIds, retiresCas } = this.options;
    return (
      skippedIds.length === 0 &&
      (retiresCas || certificates.authority.source === QUORUM_CERTS || certificates.isRetiring(this.hosts))
    );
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
    this.#discarded.getOrInsert(name, []).push(file);
  }

  changesOf(host: HostState): string[] {
    const wanted = this.wanted(host);
    return describeChanges(host.live, wanted, [
      ...Object.keys({ ...host.applied, ...host.attempted, ...wanted }),
      ...(this.#discarded.get(host.name) ?? []),
    ]);
  }

  run(
    host: PlannedServer,
    step: "show" | "lock" | "version" | "serves" | "commit" | "revert" | ProbeStep,
    ...options: string[]
  ): Promise<string[]> {
    return this.#runScript(host, this.files.of(host, []), [step, ...options]);
  }

  async send(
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
    const restarts = isDown || this.upgrades.has(host.name);
    const args = [
      step,
      ...discarded,
      ...(isUnlisted ? ["--new-members"] : []),
      ...(restarts ? ["--restart"] : []),
    ];
    // The host has checked the generated file, which the operator never sees.
    const located = (text: string): string =>
      text.replace(/(?:\bzoo\.cfg |(?<=^|\b(?:warn|info|error): ))line (\d+)/gm, (_, line: string) => {
        const [key = ""] = settingsIn(files[CONFIG_FILE]!.split("\n")[Number(line) - 1]).keys();
        return this.files.placeOf(key, host) ?? "the generated zoo.cfg";
      });
    try {
      return (await this.#runScript(host, files, args)).map(located);
    } catch (error) {
      if (error instanceof RolloutStoppedError) error.message = located(error.message);
      throw error;
    }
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
      {
        ...files,
        ...serviceVariables(files, pathsOf(this.plan, host).configDir),
        [HOST_SCRIPT]: Buffer.from(script).toString("latin1"),
      },
      [...args, `--run=${this.options.author} (run ${this.#runId})`],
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
