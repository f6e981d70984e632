import { hostAndPort } from "../../base/hosts.ts";
import { performance, sleep } from "../../base/real-time.ts";
import type { ConnectOptions } from "../../client/index.ts";
import { type MemberRequest, voterIds } from "../../core/members/member-change.ts";
import { parseServerLine } from "../../core/quorum/server-line.ts";
import { votingText } from "../../monitor/health/membership-checks.ts";
import { isServing } from "../../monitor/health-rules.ts";
import type { ServerReport } from "../../monitor/server-state.ts";
import type { MemberEditor } from "../../server/joining/member-editor.ts";
import { RELOAD_CHECK_MS } from "../../transport/tls/tls-context.ts";
import { dropPrevious } from "../certs/ca-replacement.ts";
import { healthProblems, notServing, quorumProblems, type States } from "../rollout/readiness.ts";
import { type Pace, RollingChange, RolloutStoppedError } from "../rollout/rolling-change.ts";
import { RolloutLock } from "../rollout/rollout-lock.ts";
import type { Deployment, FileStep } from "./deployment.ts";
import type { HostFiles } from "./directory/ensemble-files.ts";
import { type PlannedServer, serverLine, withMembers } from "./directory/ensemble-plan.ts";
import { describeChanges } from "./host-changes.ts";
import { type HostState, isInstalled, tagged } from "./host-state.ts";
import { isOutdated } from "./review.ts";

/** What an update needs from its command. */
export interface UpdatePorts {
  print(line: string): void;
  /** Runs `work` with a session on these servers. */
  editMembers(
    servers: string,
    options: ConnectOptions,
    work: (editor: MemberEditor) => Promise<void>,
  ): Promise<unknown>;
}

/** Brings the hosts of a reviewed deployment up to date. A serving member is only changed in the loop of `rollout`. */
export class HostUpdates {
  readonly #deployment: Deployment;
  readonly #pace: Pace;
  readonly #print: (line: string) => void;
  readonly #editMembers: UpdatePorts["editMembers"];
  readonly #lock: RolloutLock;

  constructor(deployment: Deployment, pace: Pace, { print, editMembers }: UpdatePorts) {
    this.#editMembers = editMembers;
    this.#deployment = deployment;
    this.#pace = pace;
    this.#print = print;
    this.#lock = new RolloutLock(deployment.client, print);
  }

  /** Certificates come first, because the members, and this command, may be unable to connect without them. */
  async run(): Promise<void> {
    const deployment = this.#deployment;
    try {
      while (await this.#sendCertificates());
      for (const each of deployment.certificates)
        if (each.folders.previous() !== undefined && deployment.mayRetire(each)) dropPrevious(each.folders);
      await this.#startMembers();
      await deployment.survey();
      deployment.record({});
      for (const host of deployment.hosts.filter((each) => deployment.isJoining(each)))
        await this.#join(host);
      await this.#updateMembers();
    } finally {
      await this.#lock.release();
    }
  }

  /** Takes all installed hosts through one step of their certificates. Resolves with false if none is left. */
  async #sendCertificates(): Promise<boolean> {
    const deployment = this.#deployment;
    const pending = new Map(
      deployment.hosts.filter(isInstalled).flatMap((host) => {
        const files = deployment.wanted(host);
        const names = Object.keys(files).filter(
          (name) => name.includes("/") && files[name] !== host.live[name],
        );
        return names.length === 0 ? [] : [[host.id, { host, files, names }] as const];
      }),
    );
    if (pending.size === 0) return false;
    const serving = this.#servingIn(await deployment.read());
    const rolling = this.#rolling(serving, notServingProblems);
    const send = async (id: number, verify?: () => Promise<unknown>): Promise<void> => {
      const { host, files, names } = pending.get(id)!;
      pending.delete(id);
      this.#print(`${host.name}: installing ${names.join(", ")}`);
      await this.#requireUnedited([host]);
      await this.#revertOnFailure([host], async () => {
        await this.#send(host, "certificates", files);
        await sleep(1.5 * RELOAD_CHECK_MS);
        await verify?.();
      });
      // The settings of an interrupted run are still to be verified.
      if (!host.isUnfinished) await deployment.run(host, "commit");
      const { live } = await deployment.show(host);
      if (names.some((name) => live[name] !== files[name]))
        throw new RolloutStoppedError(`Something else changes the certificates on ${host.name}.`);
    };
    for (const id of [...pending.keys()]) if (!serving.some((host) => host.id === id)) await send(id);
    if (pending.size > 0)
      await rolling.run({
        isPending: ({ serverId }) => pending.has(serverId!),
        change: ({ serverId }) => send(serverId!, () => rolling.awaitHealthy()),
      });
    return true;
  }

  /** Installs or repairs the members that do not serve. Without a quorum, none can return before the others. */
  async #startMembers(): Promise<void> {
    const deployment = this.#deployment;
    const members = deployment.hosts.filter((host) => !deployment.isJoining(host));
    const serving = this.#servingIn(await deployment.read());
    const down = members.filter(({ id }) => !serving.some((host) => host.id === id));
    if (down.length === 0) return;
    // The servers of an interrupted first installation may have elected a leader since the review.
    if (serving.length > 0) deployment.record({ origin: null });
    for (const host of down.filter((each) => each.hasData && !each.isUnfinished))
      if (await deployment.serves(host)) await this.#requireReachable(host);
    if (serving.length > 0) await this.#rolling(serving).awaitLock({ isRepair: true });
    for (const group of serving.length > 0 ? down.map((host) => [host]) : [down]) await this.#start(group);
  }

  /** A firewall or a bad certificate on this machine must not make healthy members look as if they needed a restart. */
  async #requireReachable(host: HostState): Promise<void> {
    const state = await this.#stateOf(host);
    if (!isServing(state))
      throw new RolloutStoppedError(
        `${host.name} serves, but the administrator cannot reach ${state.address} from here: ${state.problem ?? state.role}`,
      );
  }

  async #start(group: readonly HostState[]): Promise<void> {
    const deployment = this.#deployment;
    const started: HostState[] = [];
    await this.#requireUnedited(group);
    await this.#revertOnFailure(started, async () => {
      for (const [at, host] of group.entries()) {
        const state = await this.#stateOf(host);
        // It has returned by itself, and the quorum may depend on it.
        if (isServing(state)) continue;
        this.#print(`${host.name}: installing and starting server ${host.id}`);
        started.push(host);
        await this.#send(host, "install", deployment.wanted(host), state.role === "unreachable");
        // A majority is an ensemble, which the others join.
        if (deployment.plan.origin !== null && at + 1 > group.length / 2) deployment.record({ origin: null });
      }
      await this.#rolling(group).until(
        `${group.map(({ name }) => name).join(", ")} can serve`,
        notServingProblems,
      );
    });
    for (const host of started) await this.#commit(host);
  }

  async #join(host: HostState): Promise<void> {
    const deployment = this.#deployment;
    const voters = this.#servingIn(await deployment.read()).filter((each) => !deployment.isJoining(each));
    const rolling = this.#rolling(voters);
    const addresses = (await rolling.awaitHealthy()).map(({ address }) => address);
    await this.#start([host]);
    const server = parseServerLine(host.id, serverLine(deployment.plan, host, "joining"), false);
    const requests: MemberRequest[] = [
      { kind: "add", server },
      { kind: "promote", id: host.id },
    ];
    await this.#editMembers(addresses.join(), deployment.client, async (editor) => {
      await rolling.until(`${host.name} is a voter`, async () => {
        for (const request of requests) {
          const { rejection } = await editor.change(() => request);
          if (rejection !== undefined) return [`Not yet: ${rejection}.`];
        }
        return [];
      });
      deployment.membership = (await editor.memberStates()).membership;
      deployment.record(withMembers(deployment.plan, deployment.membership));
    });
    await deployment.show(host);
    this.#print(`${host.name}: server ${host.id} is a voter`);
  }

  async #updateMembers(): Promise<void> {
    const deployment = this.#deployment;
    const { plan, options, membership } = deployment;
    if (membership === undefined) throw new RolloutStoppedError("No server reports the members.");
    const pending = new Map(
      deployment.hosts.filter((host) => isOutdated(deployment, host)).map((host) => [host.id, host]),
    );
    const restarting: number[] = [];
    for (const host of pending.values())
      if (
        deployment.upgrades.has(host.name) ||
        tagged(await deployment.send(host, "check"), "fact").includes("restart")
      )
        restarting.push(host.id);
    const members = plan.hosts.filter((host) => !deployment.isJoining(host));
    const problemsOf = (all: States): string[] => {
      const servers = all.map(({ address }, at) => ({ id: members[at]!.id, address }));
      const absentIds = options.skippedIds.filter(
        (id) => !all.some((state) => state.serverId === id && isServing(state)),
      );
      const problems = healthProblems({ membership: votingText(membership), servers }, all, absentIds);
      if (problems.length > 0 || voterIds(membership).length < 3) return problems;
      return quorumProblems(
        all,
        restarting.filter((id) => pending.has(id)),
        absentIds,
      );
    };
    const rolling = this.#rolling(members, pending.size > 0 ? problemsOf : () => []);
    const change = async ({ serverId }: ServerReport): Promise<void> => {
      const host = pending.get(serverId!)!;
      const restarts = restarting.includes(host.id);
      pending.delete(host.id);
      this.#print(`${host.name}: updating${restarts ? " and restarting" : ""} server ${host.id}`);
      await this.#requireUnedited([host]);
      await this.#revertOnFailure([host], async () => {
        await this.#send(host, "install", deployment.wanted(host));
        // The pause comes before the commit, so that a server which fails soon after its start is reverted too.
        if (restarts) await sleep(this.#pace.settleMs);
        await this.#rolling([host]).awaitHealthy();
      });
      await this.#commit(host);
    };
    await rolling.run({ isPending: ({ serverId }) => pending.has(serverId!), change });
  }

  /** The operator has confirmed a plan for the files as they were. */
  async #requireUnedited(hosts: readonly HostState[]): Promise<void> {
    for (const host of hosts) {
      const { live } = await this.#deployment.show(host);
      const [change] = describeChanges(
        host.live,
        live,
        Object.keys({ ...host.applied, ...this.#deployment.wanted(host) }),
      );
      if (change !== undefined)
        throw new RolloutStoppedError(`${host.name} has been edited in the meantime (${change}).`);
    }
  }

  /** A new server has nothing to return to, and keeps waiting for its data. */
  async #revertOnFailure(hosts: readonly HostState[], work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      if (!(error instanceof RolloutStoppedError)) throw error;
      const lines = [error.message];
      for (const host of hosts.filter((each) => isInstalled(each) && each.hasData)) {
        const outcome = await this.#deployment.run(host, "revert").then(
          (output) => [
            ...tagged(output, "log").map((line) => `  ${line}`),
            `${host.name} has its old files again.`,
          ],
          (failure: Error) => [`${host.name} has not started with its old files either. ${failure.message}`],
        );
        lines.push(...outcome);
      }
      throw new RolloutStoppedError(lines.join("\n"));
    }
  }

  async #send(host: HostState, step: FileStep, files: HostFiles, isDown = false): Promise<void> {
    for (const line of tagged(await this.#deployment.send(host, step, files, isDown), "restored"))
      this.#print(`  ${line}`);
  }

  async #commit(host: HostState): Promise<void> {
    this.#deployment.upgrades.delete(host.name);
    await this.#deployment.run(host, "commit");
    await this.#deployment.show(host);
  }

  async #stateOf(host: PlannedServer): Promise<ServerReport> {
    return (await this.#deployment.poolOf([host]).read())[0]!;
  }

  #servingIn(states: States): PlannedServer[] {
    return this.#deployment.plan.hosts.filter((_, at) => isServing(states[at]!));
  }

  #rolling(
    hosts: readonly PlannedServer[],
    problemsOf: (all: States) => string[] = notServingProblems,
  ): RollingChange {
    const { plan } = this.#deployment;
    // The lock's session must outlive the restart of any one server.
    const addresses = plan.hosts.map(({ name }) => hostAndPort(name, plan.ports.client));
    return new RollingChange(
      problemsOf,
      { ...this.#pace, settleMs: 0 },
      {
        ...this.#deployment.poolOf(hosts),
        lock: (_, isRepair) => this.#lock.acquire(addresses, isRepair),
        elapsedMs: performance.now,
        sleep,
        print: this.#print,
      },
    );
  }
}

function notServingProblems(all: States): string[] {
  return all.filter((state) => !isServing(state)).map(notServing);
}
