import type { AdminView } from "../../admin/admin-view.ts";
import type { Client } from "../../client/client.ts";
import type { Config } from "../../config/config.ts";
import { type JoinStep, joinStep } from "../../core/members/join-rules.ts";
import { type Membership, memberOf } from "../../core/quorum/membership.ts";
import { parseValidatedMembership } from "../../core/quorum/membership-text.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { readCurrentMembers, submitEdit } from "./ensemble-session.ts";
import { JoinContext, type JoinPorts } from "./join-context.ts";

/** The parts of a running server that its promotion watches. */
export interface JoiningServer {
  readonly view: Pick<AdminView, "isServing" | "serverState" | "statistics" | "quorum">;
  readonly ended: Promise<unknown>;
}

/**
 * Brings a running server with `member.seeds` into the role that it wants (decision 50). It stores nothing: each step
 * follows from the ensemble's configuration. It resolves once the server has that role or has ended, so a server that
 * an operator removes stays out until it is restarted.
 */
export function completeJoin(config: Config, ports: JoinPorts, server: JoiningServer): Promise<void> {
  const ended = new AbortController();
  void server.ended.then(() => ended.abort());
  return new Promotion(new JoinContext(config, ports, ended.signal), server.view).run();
}

class Promotion {
  readonly #context: JoinContext;
  readonly #view: JoiningServer["view"];
  #wasListed = false;
  /** The newest configuration from which this server has requested to leave, on its way to being the second voter. */
  #leftVersion = -1;
  #servedAtMs: number;

  constructor(context: JoinContext, view: JoiningServer["view"]) {
    this.#context = context;
    this.#view = view;
    this.#servedAtMs = context.nowMs;
  }

  async run(): Promise<void> {
    const context = this.#context;
    const { log } = context.ports;
    while (!context.isStopped) {
      const step = await this.#try();
      if (step?.kind === "done") return log.info({}, "this server has joined the ensemble");
      if (step?.kind === "removed")
        return log.warn({}, "this server was removed while it joined. It joins again if it is restarted");
      if (step?.kind === "wait") context.explain(step.reason);
      await context.pause();
    }
  }

  /** Uses the server's own configuration to see whether there is work, so a member that restarts needs no session. */
  async #try(): Promise<JoinStep | undefined> {
    const context = this.#context;
    const local = parseValidatedMembership(this.#view.quorum()!.membership.join("\n"));
    if (this.#isServing) {
      this.#servedAtMs = context.nowMs;
      const step = this.#stepFor(local, true);
      if (step.kind === "done" || step.kind === "wait") return step;
    } else if (!this.#isShutOut || memberOf(local, context.joining.own.id) !== undefined) return undefined;
    return await context.attempt(context.joining.seeds, (client) => this.#act(client));
  }

  async #act(client: Client): Promise<JoinStep | undefined> {
    const { membership, zxid } = await readCurrentMembers(client);
    const step = this.#stepFor(membership, await this.#reaches(zxid));
    if (step.kind !== "edit" || this.#context.isStopped) return step;
    if (step.edit.leaving.length > 0) {
      this.#leftVersion = membership.version;
      this.#wasListed = false;
    }
    this.#context.ports.log.info({}, `this server is ${step.summary}`);
    await submitEdit(client, membership, step.edit);
    return undefined;
  }

  #stepFor(membership: Membership, isCaughtUp: boolean): JoinStep {
    const { own } = this.#context.joining;
    // A request to leave may still take effect as long as the configuration has the version that it names.
    if (membership.version > this.#leftVersion && memberOf(membership, own.id) !== undefined)
      this.#wasListed = true;
    return joinStep(own, membership, { isCaughtUp, isShutOut: this.#isShutOut, wasListed: this.#wasListed });
  }

  /** Whether this server applies the txn within a tick. A server that takes longer would slow the quorum down. */
  async #reaches(zxid: Zxid): Promise<boolean> {
    const context = this.#context;
    const untilMs = context.nowMs + context.config.sessions.tickTimeMs;
    const hasApplied = (): boolean => this.#isServing && this.#view.statistics().lastProcessedZxid >= zxid;
    while (!hasApplied() && context.nowMs < untilMs) await context.pause();
    return hasApplied();
  }

  get #isServing(): boolean {
    return !this.#context.isStopped && this.#view.isServing() && this.#view.serverState() !== "read-only";
  }

  get #isShutOut(): boolean {
    return this.#context.nowMs - this.#servedAtMs >= this.#context.initLimitMs;
  }
}
