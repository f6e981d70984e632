import assert from "node:assert/strict";
import type { connect } from "../../src/client/index.ts";
import { type Feature, pause, type Recipes } from "./application/feature.ts";
import { type Instance, startInstance } from "./application/instance.ts";
import { type Costs, type Counts, PHASES, type Phase } from "./costs.ts";
import { CLIENT_PORTS, type CountedEnsemble, SERVER_IDS } from "./ensemble.ts";
import { HOST, type VirtualTcp } from "./virtual/network.ts";

const INSTANCES = 6;
const ROUNDS = 10;
const ROUND_MS = 3000;
const IDLE_MS = 300_000;
const RECONNECTS = 3;
/** How long a restarted server is away, and how long it serves before the next one stops. */
const RESTART_MS = 5000;
const VISITORS = 8;
/** The time after a change for its later effects, which would otherwise count in the next phase. */
const SETTLE_MS = 30_000;

export interface Stage {
  readonly connect: typeof connect;
  readonly recipes: Recipes;
  readonly features: readonly Feature[];
  readonly ensemble: CountedEnsemble;
  readonly tcp: VirtualTcp;
}

/** Takes the application through all phases, and returns the counts of each. */
export async function runScenario({ connect, recipes, features, ensemble, tcp }: Stage): Promise<Costs> {
  const instances: Instance[] = [];
  let started = 0;
  const startOne = async (): Promise<Instance> => {
    const number = started++;
    // The instances are spread evenly, because chance would change how many requests the followers forward.
    const servers = CLIENT_PORTS.map(
      (_, at) => `${HOST}:${CLIENT_PORTS[(number + at) % CLIENT_PORTS.length]}`,
    );
    const zk = await connect(servers.join(), { serverOrder: "asListed", afterExpiry: "end" });
    return startInstance(recipes, features, zk, `instance-${number}`);
  };
  const workOnAll = () => Promise.all(instances.map((instance) => instance.work()));

  const phases: Record<Phase, () => Promise<unknown>> = {
    async start() {
      await Promise.all(SERVER_IDS.map((sid) => ensemble.start(sid)));
      await ensemble.leader();
      while (instances.length < INSTANCES) instances.push(await startOne());
    },
    idle: () => pause(IDLE_MS),
    async "steady work"() {
      for (let round = 0; round < ROUNDS; round++) await Promise.all([workOnAll(), pause(ROUND_MS)]);
    },
    async reconnect() {
      for (let outage = 0; outage < RECONNECTS; outage++) {
        if (outage > 0) await pause(SETTLE_MS);
        // Without a refusal, the sessions would move to other servers unnoticed.
        tcp.block(CLIENT_PORTS);
        await Promise.all(instances.map(({ zk }) => zk.when("suspended")));
        tcp.block([]);
        await Promise.all(instances.map(({ zk }) => zk.when("connected")));
      }
    },
    async "rolling restart"() {
      const leader = await ensemble.leader();
      for (const sid of [...SERVER_IDS.filter((sid) => sid !== leader), leader]) {
        await ensemble.stop(sid);
        await pause(RESTART_MS);
        await ensemble.start(sid);
        await ensemble.leader();
        await pause(RESTART_MS);
      }
    },
    async "workers come and go"() {
      for (let visit = 0; visit < VISITORS; visit++) {
        const visitor = await startOne();
        await visitor.work();
        await visitor.stop();
        await pause(ROUND_MS);
      }
    },
    "idle again": () => pause(IDLE_MS),
  };

  const costs: Partial<Record<Phase, Counts>> = {};
  for (const phase of PHASES) {
    await phases[phase]();
    await pause(SETTLE_MS);
    costs[phase] = await ensemble.takeCounts();
    assert(Object.values(costs[phase]).every(Number.isInteger), `a count of "${phase}" is missing`);
  }
  // An application that had stopped working on the way would look cheap.
  await workOnAll();
  return costs as Costs;
}
