import type { Actor } from "../actor.ts";
import { ROOT } from "./call-case.ts";
import type { Route, TappedServer } from "./tapped-server.ts";

export const DEADLINE_MS = 8000;
const BLIP_MS = 500;

export interface FaultContext {
  readonly server: TappedServer;
  readonly subject: Actor & { readonly route: Route };
  readonly observer: Actor;
  readonly deadlineAtMs: number;
  abort(): void;
  close(): void;
}

export interface Fault {
  /** Runs when the subject sends the chosen request. */
  inject(context: FaultContext): "loseRequest" | "loseReply" | undefined;
  /** The errors that it may cause in any call, by name. */
  readonly errors?: readonly string[];
  /** Set if the call gets a deadline: how much later it must have settled. */
  readonly lateMsMax?: number;
  /** Whether every reply arrives promptly, so that no outcome is unknowable. */
  readonly keepsReplies?: boolean;
}

const offline =
  (loss: "loseRequest" | "loseReply", forMs: number): Fault["inject"] =>
  ({ subject }) => {
    subject.route.offlineUntilMs = subject.nowMs + forMs;
    return loss;
  };

const stalled =
  (afterDeadlineMs: number): Fault["inject"] =>
  ({ subject, deadlineAtMs }) =>
    void (subject.route.stalledUntilMs = deadlineAtMs + afterDeadlineMs);

/** The client is in the middle of a write when a fault is injected, so the program acts just afterwards. */
const soon =
  (act: (context: FaultContext) => unknown): Fault["inject"] =>
  (context) =>
    void context.server.clock.soon(() => act(context));

export const FAULTS = {
  abort: { inject: soon(({ abort }) => abort()), errors: ["AbortError"], keepsReplies: true },
  deadline: { inject: stalled(50), errors: ["DeadlineError"], lateMsMax: 100, keepsReplies: true },
  silence: { inject: stalled(4000), errors: ["DeadlineError"], lateMsMax: 2001 },
  lostRequest: { inject: offline("loseRequest", BLIP_MS) },
  lostReply: { inject: offline("loseReply", BLIP_MS) },
  outage: { inject: offline("loseReply", DEADLINE_MS + 2000), errors: ["DeadlineError"], lateMsMax: 1 },
  /** Outlasts the session and the client's default deadline. */
  longOutage: { inject: offline("loseRequest", 70_000), errors: ["DeadlineError"], lateMsMax: 1 },
  /** The client waits because its server lacks its data, which every error must say. */
  rollback: {
    inject(context) {
      Object.defineProperty(context.subject.zk, "rollback", { value: new Error("it lacks data") });
      return offline("loseRequest", DEADLINE_MS + 2000)(context);
    },
    errors: ["DeadlineError"],
    lateMsMax: 1,
  },
  expiry: {
    inject: ({ server, subject }) =>
      void server.step({ kind: "endSession", session: subject.zk.session!.id }),
  },
  close: { inject: soon(({ close }) => close()), errors: ["ClosedError"], keepsReplies: true },
  clientClose: { inject: soon(({ subject }) => subject.zk.close()), errors: ["ClosedError"] },
  deletedParent: {
    inject({ subject, observer }) {
      subject.route.stalledUntilMs = subject.nowMs + 100;
      observer.zk.deleteAll(ROOT).catch(() => {});
      return undefined;
    },
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;
