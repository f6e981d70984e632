// A visitor's request arrives while an earlier load, watch or sign-out is still pending.

import { expect, test } from "vitest";
import { shared } from "../../../../src/base/pacing.ts";
import { LIMITS } from "../../../../src/dashboard/limits.ts";
import { SignIn } from "../../../../src/dashboard/login/sign-in.ts";
import { Visitors } from "../../../../src/dashboard/login/visitors.ts";
import { WatchedChanges } from "../../../../src/dashboard/tree/watched-changes.ts";
import { withProgress } from "../../../../src/dashboard/tree/with-progress.ts";
import { pageCaller } from "../../../support/admin/http-parts.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { HeldCalls, hasSettled } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";

test.each(["resolve", "reject"] as const)("callers share a slow load until it ends (%s)", async (end) => {
  const loads = new HeldCalls();
  const load = shared(0, loads.call);
  for (const run of [0, 1]) {
    await hasSettled(Promise.all([load(), load()]));
    expect(loads.count).toBe(run + 1);
    await loads[end](run, new Error("failed"));
  }
});

test("polls share a pending watch, and the next poll replaces one that has failed", async () => {
  const [changes, watches] = [new WatchedChanges(), new HeldCalls()];
  const client = idleClient({ watch: watches.call });
  await hasSettled(Promise.all([changes.since(client, 0), changes.since(client, 0)]));
  expect(watches.count).toBe(1);
  await watches.reject(0, new Error("failed"));
  await hasSettled(changes.since(client, 0));
  expect(watches.count).toBe(2);
});

test.each(["signOut", "close"] as const)(
  "%s revokes a token at once, and waits for its session",
  async (end) => {
    const [visitors, closes] = [new Visitors(), new HeldCalls()];
    const caller = pageCaller({ key: "browser" });
    const token = visitors.admit(
      caller,
      { user: "ann", isVerified: true },
      idleClient({ close: closes.call }),
    );
    expect(visitors.signedIn(caller, token)).toBeDefined();
    const ended = visitors[end](token);
    expect(visitors.signedIn(caller, token)).toBeUndefined();
    expect(await hasSettled(ended)).toBe(false);
    await closes.resolve(0);
    await ended;
  },
);

test("pending sign-ins count towards the limit, and a late success frees only its own place", async () => {
  const connects = new HeldCalls();
  const signIn = new SignIn(override(new Visitors(), { admit: () => "token" }));
  const caller = pageCaller({
    address: "browser",
    connect: () => idleClient({ when: connects.call, exists: async () => null }),
  });
  for (const successes of [0, 1]) {
    for (let attempt = 0; attempt <= LIMITS.signInFailuresMax; attempt++)
      await hasSettled(signIn.attempt(caller, { user: "", password: "", path: "/", scheme: "none" }, true));
    expect(connects.count).toBe(LIMITS.signInFailuresMax + successes);
    await connects.resolve(successes);
  }
});

test("a task is aborted when its visitor stops reading the progress", async () => {
  let taskSignal!: AbortSignal;
  const progress = withProgress(0, async (report, signal) => {
    taskSignal = signal;
    await Promise.resolve();
    report(1);
    await new HeldCalls().call();
  })[Symbol.asyncIterator]();
  expect([(await progress.next()).value, taskSignal.aborted]).toEqual([1, false]);
  await progress.return!();
  expect(taskSignal.aborted).toBe(true);
});
