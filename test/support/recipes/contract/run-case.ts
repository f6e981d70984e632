import { OpCode } from "../../../../src/protocol/opcode.ts";
import { type Actor, runScript } from "../actor.ts";
import type { CallCase } from "./call-case.ts";
import { DEADLINE_MS, FAULTS, type Fault, type FaultName } from "./faults.ts";
import { SESSION_TIMEOUT_MS, TappedServer } from "./tapped-server.ts";

export const COMPANIES = ["alone", "rival", "twin"] as const;

export interface Injection {
  readonly fault: FaultName;
  /** The number of the subject's request, from 1. */
  readonly request: number;
  readonly company: (typeof COMPANIES)[number];
}

/** How long each process keeps what it has, which is longer than a short outage. */
const HOLD_MS = 2000;
/** Two processes that fight exceed this within a second. */
const REQUESTS_MAX = 400;
const WRITES: readonly number[] = [OpCode.delete, OpCode.setData, OpCode.multi];

type Failure = Error & { code?: string; outcome?: string };
type Result = { readonly value?: unknown; readonly error?: Failure | undefined };

/** One call under one fault, and the checks that every recipe must pass. */
export class CaseRun {
  readonly violations: string[] = [];
  /** The number of requests until the call settled. */
  requests = 0;
  canClose = false;
  readonly #case: CallCase;
  readonly #injection: Injection | undefined;
  readonly #fault: Fault | undefined;
  readonly #server = new TappedServer();
  readonly #subject = this.#server.connect("a");
  readonly #observer = this.#server.connect("observer");
  readonly #results: Result[] = [];
  readonly #abort = new AbortController();
  #companion: Actor | undefined;
  #companionDone: Promise<unknown> | undefined;
  #closed: Promise<unknown> | undefined;

  constructor(callCase: CallCase, injection?: Injection) {
    this.#case = callCase;
    this.#injection = injection;
    this.#fault = injection && FAULTS[injection.fault];
  }

  async run(): Promise<this> {
    await runScript(this.#server.clock, 400_000, this.#script()).catch((error) =>
      this.violations.push(String(error)),
    );
    return this;
  }

  #has(...faults: FaultName[]): boolean {
    return faults.includes(this.#injection?.fault as FaultName);
  }

  #require(isTrue: unknown, violation: string): void {
    if (!isTrue) this.violations.push(violation);
  }

  async #script(): Promise<void> {
    const subject = this.#subject;
    const unblock = await this.#case.setUp?.(this.#observer);
    await subject.zk.when("connected");
    const recipe = await this.#case.prepare(subject);
    this.canClose = recipe.close !== undefined;
    await subject.sleep(50);
    this.#arm(
      () => (this.#closed = recipe.close!().catch((error) => this.violations.push(`close: ${error}`))),
    );
    if (typeof unblock === "function") void settled(subject.sleep(1500).then(() => unblock()));
    const { value, error } = await this.#call((wait) => recipe.call(wait));

    await this.#quiet(HOLD_MS);
    const isIntact = error === undefined && !this.#has("close", "clientClose");
    if (isIntact && !this.#has("deletedParent")) await recipe.verify?.(value, this.#observer);
    if (
      isIntact &&
      this.#case.hasIdentity &&
      this.#injection?.company === "twin" &&
      this.#has("lostReply", "lostRequest")
    )
      this.#require(subject.reports.length + this.#companion!.reports.length > 0, "the twin is not reported");
    if (!this.#has("close", "clientClose")) await this.#checkEffectsAlone();
    if (!this.#has("clientClose")) {
      if (error === undefined) await recipe.end?.(value);
      if (error === undefined || recipe.isRunning) await recipe.close?.();
    }
    await this.#closed;
    await this.#companionDone;
    await this.#quiet(500);
    await this.#checkLeftovers();
    await this.#checkEffectsTogether();
    if (this.#has("close", "clientClose")) await settled(recipe.call({}));
    await settled(Promise.resolve(recipe.close?.()));
  }

  #arm(close: () => void): void {
    const subject = this.#subject;
    const { route } = subject;
    const abort = () => this.#abort.abort();
    const deadlineAtMs = subject.nowMs + DEADLINE_MS;
    route.requests = 0;
    route.onRequest = (frame) => {
      if (route.requests === REQUESTS_MAX) {
        this.violations.push("it sends requests without end");
        this.#server.clock.soon(() => void subject.zk.close());
      }
      if (route.requests !== this.#injection?.request) return undefined;
      const loss = this.#fault!.inject({
        server: this.#server,
        subject,
        observer: this.#observer,
        deadlineAtMs,
        abort,
        close,
      });
      if (loss !== undefined && !this.#case.writesToAnyZnode) this.#watchRetriesOf(frame);
      if (this.#injection.company !== "alone")
        this.#companionDone = settled(this.#accompany(this.#injection.company));
      return loss;
    };
  }

  async #call(
    call: (wait: { signal: AbortSignal; deadlineMs: number | undefined }) => Promise<unknown>,
  ): Promise<Result> {
    const subject = this.#subject;
    const startedMs = subject.nowMs;
    const { lateMsMax, errors = [] } = this.#fault ?? {};
    let isStarved = false;
    const cancel = this.#server.clock.after(SESSION_TIMEOUT_MS, () => {
      isStarved =
        this.#case.mayStarve === true &&
        (this.#companion !== undefined || this.#has("deletedParent", "expiry"));
      if (isStarved) this.#abort.abort();
    });
    const result = await settled(call({ signal: this.#abort.signal, deadlineMs: lateMsMax && DEADLINE_MS }));
    cancel();
    this.requests = subject.route.requests;
    this.#results.unshift(result);
    const limitMs = this.#case.isRelease ? SESSION_TIMEOUT_MS : DEADLINE_MS;
    if (lateMsMax !== undefined && !this.#case.isUnlimited)
      this.#require(subject.nowMs <= startedMs + limitMs + lateMsMax, "it outlasts its deadline");
    const { error } = result;
    if (error?.name === "DeadlineError" && this.#has("rollback"))
      this.#require(error.cause !== undefined, `it names no cause: ${error}`);
    if (error !== undefined && !isStarved) {
      const permitted = this.#fault === undefined ? [] : [...errors, ...(this.#case.rejections ?? [])];
      const isUnknowable =
        error.outcome === "unknown" && this.#case.effects !== undefined && !this.#case.undoesEffect;
      this.#require(
        isUnknowable || permitted.includes(error.name) || permitted.includes(error.code!),
        `it rejects with ${error}`,
      );
    }
    return result;
  }

  async #accompany(company: "rival" | "twin"): Promise<void> {
    const actor = this.#server.connect(company === "twin" ? "a" : "b");
    this.#companion = actor;
    await actor.sleep(20);
    if (company === "rival" && this.#case.rival !== undefined) return void (await this.#case.rival(actor));
    const run = async (): Promise<void> => {
      const recipe = await this.#case.prepare(actor);
      if (recipe.isRunning) await actor.sleep(HOLD_MS);
      const result = await settled(recipe.call({ deadlineMs: DEADLINE_MS }));
      this.#results.push(result);
      await actor.sleep(HOLD_MS - 300);
      if (result.error === undefined) await recipe.end?.(result.value);
      await recipe.close?.();
    };
    await Promise.race([settled(run()), actor.sleep(2 * DEADLINE_MS)]);
    await actor.zk.close();
  }

  /** A write whose request or reply is lost must not be repeated on a znode that another session creates afterwards. */
  #watchRetriesOf(frame: Buffer): void {
    if (!WRITES.includes(frame.readInt32BE(4))) return;
    const foreign = new Set<string>();
    this.#server.onTxn = ({ header, body }) => {
      const isOwn = this.#subject.zk.session?.id.equals(header.clientId);
      for (const txn of "txns" in body ? body.txns : [body]) {
        const path = "path" in txn ? String(txn.path) : "";
        if ("parentCVersion" in txn) foreign[isOwn ? "delete" : "add"](path);
        else if (isOwn && foreign.has(path) && frame.includes(path))
          this.violations.push(`a retry touches another process's ${path}`);
      }
    };
  }

  async #quiet(forMs: number): Promise<void> {
    const { route, nowMs, sleep, zk } = this.#subject;
    await sleep(Math.max(route.offlineUntilMs, route.stalledUntilMs) - nowMs);
    await settled(zk.when("connected"));
    await sleep(forMs);
  }

  async #checkLeftovers(): Promise<void> {
    const { zk, route, timers, reports } = this.#subject;
    route.onRequest = undefined;
    this.#require(timers.size === 0, "it leaves a timer");
    if (this.#companion === undefined && !this.#has("deletedParent", "longOutage", "expiry"))
      this.#require(reports.length === 0, `it reports ${reports[0]}`);
    if (zk.state === "closed") return;
    this.#require(this.#server.machine.watches.pathCountOf(route.connection) === 0, "it leaves a watch");
    this.#require((await zk.ephemerals()).length === 0, "it leaves an ephemeral znode");
  }

  async #checkEffectsAlone(): Promise<void> {
    if (this.#companion === undefined) await this.#checkEffects();
  }

  async #checkEffectsTogether(): Promise<void> {
    const runsSameCase = this.#injection?.company === "twin" || this.#case.rival === undefined;
    if (
      this.#companion !== undefined &&
      runsSameCase &&
      !this.#case.sharesEffect &&
      !this.#has("clientClose")
    )
      await this.#checkEffects();
  }

  /** Each call that resolved had its effect once. One that rejected had none, unless it could not know and says so. */
  async #checkEffects(): Promise<void> {
    const { effects, undoesEffect } = this.#case;
    if (effects === undefined || this.#has("deletedParent")) return;
    const resolved = this.#results.filter(
      ({ error, value }) => error === undefined && value !== false,
    ).length;
    const isKnown = undoesEffect || this.#fault?.keepsReplies;
    const unknown = isKnown ? 0 : this.#results.filter(({ error }) => error?.outcome === "unknown").length;
    const count = await effects(this.#observer);
    this.#require(
      count >= resolved && count <= resolved + unknown,
      `${resolved} calls resolved, with ${count} effects`,
    );
  }
}

function settled(call: Promise<unknown>): Promise<Result> {
  return call.then(
    (value) => ({ value }),
    (error) => ({ error }),
  );
}
