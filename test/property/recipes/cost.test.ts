// Counts the requests of 10, 100 and 1,000 participants. A quadratic recipe exceeds its budget at 100.
import { describe, expect, it } from "vitest";
import type { Client } from "../../../src/client/index.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { RENEWAL } from "../../../src/recipes/holds/grace.ts";
import { type Actor, runScript } from "../../support/recipes/actor.ts";
import { SESSION_TIMEOUT_MS, TappedServer } from "../../support/recipes/contract/tapped-server.ts";
import { inFullTier } from "../../support/suites/tiers.ts";

const PATH = "/recipe";

interface Cost {
  /** The most requests for each participant. */
  readonly budget: number;
  /** Whether separate sessions conflict. Each then needs up to three more attempts on average, at all three sizes. */
  readonly backsOff?: boolean;
  /** Whether each session also asks once which operations its server offers. */
  readonly asksOffer?: boolean;
  /** Whether a session that has waited for a tenth of its timeout sends one renewal when its turn comes. */
  readonly renews?: boolean;
  run(actor: Actor, clients: readonly Client[]): Promise<unknown>;
}

/** A renewal is a multi of one check. */
const isRenewal = (frame: Buffer) =>
  frame.readInt32BE(4) === OpCode.multi && frame.readInt32BE(8) === OpCode.check;

const each =
  (act: (actor: Actor, zk: Client, count: number) => Promise<unknown>): Cost["run"] =>
  (actor, clients) =>
    Promise.all(clients.map((zk) => act(actor, zk, clients.length)));

const COSTS: Readonly<Record<string, Cost>> = {
  "Counter.add": {
    budget: 2,
    asksOffer: true,
    backsOff: true,
    async run({ recipes }, clients) {
      const sums = await Promise.all(clients.map((zk) => new recipes.Counter(zk, PATH).add(1)));
      expect(new Set(sums.map(({ before }) => before))).toEqual(new Set(clients.keys()));
    },
  },
  "WorkerIds.claim": {
    budget: 3,
    backsOff: true,
    async run({ recipes }, clients) {
      // The renewals of the early holders are no cost of a claim.
      const claims = await Promise.all(
        clients.map((zk) => new recipes.WorkerIds(zk, PATH, { onSuspended: "stop" }).claim()),
      );
      expect(new Set(claims.map(({ id }) => id))).toEqual(new Set(clients.keys()));
    },
  },
  "MultiLease.obtain": {
    budget: 30,
    run: each(async ({ recipes, rng }, zk, count) => {
      const options = { count, holder: String(rng.uint32()), durationMs: 3_600_000 };
      expect(await new recipes.MultiLease(zk, PATH, options).obtain()).toBeDefined();
    }),
  },
  "TwoPhaseCommit.decide": {
    budget: 7,
    async run({ recipes, zk }, clients) {
      const open = (client: Client) => new recipes.TwoPhaseCommit(client, `${PATH}/1`);
      await open(zk).begin([...clients.keys()].map(String));
      const decided = open(zk).decide();
      for (const [site, client] of clients.entries()) await open(client).vote(String(site), "commit");
      expect(await decided).toBe("commit");
    },
  },
  "Lock.run": {
    budget: 5,
    renews: true,
    run: each(({ recipes }, zk) => new recipes.Lock(zk, PATH).run(async () => {})),
  },
  "LeaderSelector.run": {
    budget: 20,
    renews: true,
    run: each(({ recipes, rng }, zk) =>
      new recipes.LeaderSelector(zk, PATH, { id: String(rng.uint32()) }).run(async () => {}, { terms: 1 }),
    ),
  },
  "a burst of writes to a cached znode": {
    budget: 1.5,
    async run({ recipes, zk }, clients) {
      await using cache = await new recipes.NodeCache(zk, PATH).start();
      await Promise.all(clients.map((client) => client.set(PATH, "x")));
      await cache.settled();
    },
  },
};

describe.each(Object.entries(COSTS))("%s", (_, { budget, asksOffer, backsOff, renews, run }) => {
  const sizes = [10, 100, ...inFullTier(1000)].flatMap(
    (count) =>
      [
        [count, 1],
        [count, count],
      ] as const,
  );

  it.each(sizes)("with %i participants in %i sessions", async (count, sessions) => {
    const server = new TappedServer();
    const actors = Array.from({ length: sessions }, () => server.connect("a"));
    await runScript(server.clock, 10_000, actors[0]!.zk.create(PATH));
    const clients = Array.from({ length: count }, (_, at) => actors[at % sessions]!.zk);
    const renewed = new Set<Actor>();
    const renewalMs = server.clock.now().elapsedMs + SESSION_TIMEOUT_MS * RENEWAL;
    for (const actor of renews ? actors : [])
      actor.route.onRequest = (frame) => {
        if (isRenewal(frame) && server.clock.now().elapsedMs >= renewalMs) renewed.add(actor);
      };
    await runScript(server.clock, 600_000, run(actors[0]!, clients));
    const requests = actors.reduce((sum, { route }) => sum + route.requests, -1) - renewed.size;
    const offers = asksOffer ? sessions : 0;
    expect((requests - offers) / count).toBeLessThanOrEqual(budget + (backsOff && sessions > 1 ? 6 : 0));
  });
});
