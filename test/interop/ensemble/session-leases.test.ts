import { expect, it } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { Lock } from "../../../src/recipes/index.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { APACHE_MATRIX, SUBJECT } from "../support/suite.ts";

/** The minimum with this tick, and far below syncLimit. */
const SESSION = { sessionTimeoutMs: 4000 };
const config = { tickTime: 2000, syncLimit: 10 };

it.each([SUBJECT, ...APACHE_MATRIX])(
  "under a leader of kind %s, a follower keeps a lock holder connected until it is partitioned",
  async (leader) => {
    await using ensemble = await EnsembleProcesses.start(
      { members: [SUBJECT, SUBJECT, leader], config, links: "proxied" },
      3,
    );
    await using holder = await connect(ensemble.member(1).address, SESSION);
    await using waiter = await connect(ensemble.member(3).address, SESSION);
    // With "stop", only the server's lease can end the hold in time.
    const first = await new Lock(holder, "/lock", { onSuspended: "stop" }).acquire();
    // A connection without confirmations would be closed well before this wait ends.
    await expect(new Lock(waiter, "/lock").acquire({ deadlineMs: 6000 })).rejects.toThrow(
      /the deadline has passed/,
    );
    expect(first.isHeld).toBe(true);

    ensemble.link(1, 3).silence(1);
    await using _second = await new Lock(waiter, "/lock").acquire({ deadlineMs: 15_000 });
    expect(first.signal.reason?.reason).toBe("suspended");
    await ensemble.heal();
  },
);

it("the followers replace a frozen Apache leader without syncLimit, and it rejoins when it runs again", async () => {
  const patient = {
    ...config,
    syncLimit: 1000,
    "leaderChange.detectionTime": "3s",
    "leaderChange.holdTime": "20s",
  };
  await using ensemble = await EnsembleProcesses.start(
    { members: [SUBJECT, SUBJECT, APACHE_MATRIX.at(-1)!], config: patient },
    3,
  );
  await using client = await connect(ensemble.member(1).address, { sessionTimeoutMs: 60_000 });
  const states: string[] = [];
  client.on("state", (state) => states.push(state));
  ensemble.member(3).pause();
  await client.create("/after");
  expect(states).toEqual([]);
  ensemble.member(3).resume();
  await ensemble.leaderOtherThan(3);
  await ensemble.awaitServing();
});
