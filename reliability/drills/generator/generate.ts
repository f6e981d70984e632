import { LAST_RELEASE } from "../../../test/support/release/releases.ts";
import { SeededRandom } from "../../differential/seeded-random.ts";
import type { DrillSetup } from "../drill.ts";
import { BASELINE } from "../products.ts";
import type { RestartOrder } from "./actions.ts";
import type { DrillPlan, PlannedStep } from "./plan.ts";

const EPISODES = 3;
const DAY_SECONDS = 86_400;
const OTHER_PRODUCTS = [BASELINE, LAST_RELEASE];

/** A sequence of episodes, each of which an operator or a machine could cause. The same seed gives the same plan. */
export function generatePlan(seed: number): DrillPlan {
  const generator = new PlanGenerator(seed);
  return { name: `seed-${seed}`, ...generator.generate() };
}

class PlanGenerator {
  readonly #random: SeededRandom;
  readonly #voters: number;
  readonly #ids: number[];
  #usesNames = false;

  constructor(seed: number) {
    this.#random = new SeededRandom(seed);
    this.#voters = this.#random.oneIn(4) ? 5 : 3;
    const observers = Number(this.#random.oneIn(2));
    this.#ids = Array.from({ length: this.#voters + observers }, (_, index) => index + 1);
  }

  generate(): Omit<DrillPlan, "name"> {
    const random = this.#random;
    const observers = this.#ids.length - this.#voters;
    const product = random.oneIn(4) ? random.pick(OTHER_PRODUCTS) : undefined;
    const steps: PlannedStep[] = [["saveCopies"], ["write"]];
    // Without load, an epoch can pass with only the txns of sessions, or with none.
    const hasLoad = random.oneIn(2);
    if (!hasLoad) steps.unshift(["pauseLoad"]);
    // An installation in use has seen an election or two.
    if (!random.oneIn(3)) steps.push(["stop", [this.#voters]], ["start", [this.#voters]], ["write"]);
    if (product !== undefined)
      steps.push(
        random.oneIn(3) ? ["rollingSwitch", "subject", this.#order()] : ["use", this.#ids, "subject"],
      );
    for (let episode = 0; episode < EPISODES; episode++) steps.push(["endEpisode"], ...this.#episode());
    // Much damage shows only at the next election.
    steps.push(["restartLeader"]);
    const setup: DrillSetup = {
      voters: this.#voters,
      observers,
      ...(product === undefined ? {} : { product }),
      ...(random.oneIn(4) ? { reconfig: true } : {}),
      ...(!hasLoad && random.oneIn(3) ? { isIdle: true } : {}),
      ...(random.oneIn(2) ? { flushMs: random.pick([8, 50, 300, 1000]) } : {}),
      ...(this.#usesNames ? { byName: true } : {}),
      // With this, a server with a wrong myid can open its ports.
      ...(random.oneIn(3) ? { config: { quorumListenOnAllIPs: true } } : {}),
    };
    return { setup, steps };
  }

  /** Mistakes have the most weight, because the simulator already combines outages and hazards by the thousand. */
  #episode(): PlannedStep[] {
    return this.#random.weighted<PlannedStep[]>(
      [10, () => this.#filesMistake()],
      [6, () => this.#configurationMistake()],
      [1, () => [this.#goDown(), ...this.#comeUp()]],
      [2, () => this.#hazard()],
      [1, () => [["start", this.#ids], this.#maintenance(), ["write"]]],
    );
  }

  #goDown(): PlannedStep {
    const random = this.#random;
    return random.weighted<PlannedStep>(
      [4, () => ["failDuringWrite"]],
      [2, () => [random.pick(["stop", "kill"]), this.#ids]],
      [2, () => [random.pick(["stop", "kill"]), this.#some()]],
    );
  }

  /** Starts the servers at once, or the old leader last, or a bare majority first, which may go down again. */
  #comeUp(): PlannedStep[] {
    const random = this.#random;
    if (random.oneIn(4)) return [["start", this.#ids], ...this.#maybeWrite()];
    if (random.oneIn(2)) return [["startAllButLeader"], ...this.#maybeWrite(), ["start", this.#ids]];
    const first = this.#majority();
    const steps: PlannedStep[] = [["start", first], ...this.#maybeWrite()];
    return [...steps, random.oneIn(4) ? ["stop", first] : ["start", this.#ids]];
  }

  #filesMistake(): PlannedStep[] {
    const random = this.#random;
    const [a, b] = this.#shuffled(this.#ids) as [number, number];
    const mistake = random.weighted<PlannedStep>(
      [4, () => ["emptyDirectory", random.oneIn(5) ? this.#some() : [a]]],
      [4, () => ["foreignDirectory", [a], random.pick([1, 4])]],
      [2, () => ["oldDirectory", this.#some()]],
      [2, () => ["deleteEpochFiles", this.#some()]],
      [1, () => ["deleteOwnFiles", this.#some()]],
      [1, () => ["swapDirectories", a, b, false]],
    );
    return [...(random.oneIn(4) ? [] : [this.#goDown()]), mistake, ...this.#comeUp()];
  }

  /** A mistake that the operator notices and corrects. */
  #configurationMistake(): PlannedStep[] {
    const random = this.#random;
    const [a, b] = this.#shuffled(this.#ids) as [number, number];
    const mistake = random.weighted<PlannedStep>(
      [4, () => ["wrongDataDir", random.oneIn(2) ? this.#ids : this.#some()]],
      [1, () => ["wrongMyid", [a], b]],
      [1, () => ["swapDirectories", a, b, true]],
      [1, () => ["listServers", [a], []]],
      [1, () => ["listServers", [a], this.#ids.filter((id) => id !== b)]],
    );
    const before: PlannedStep[] = random.oneIn(2) ? [["deleteOwnFiles", this.#ids]] : [];
    return [
      ...before,
      mistake,
      ["start", this.#ids],
      ...this.#maybeWrite(),
      ["rollingCorrection", this.#order()],
    ];
  }

  #maintenance(): PlannedStep {
    const random = this.#random;
    return random.weighted<PlannedStep>(
      [1, () => ["rollingRestart", this.#order()]],
      [2, () => ["rollingSwitch", random.pick([...OTHER_PRODUCTS, "subject"]), this.#order()]],
      [1, () => ["addVoter", this.#ids.length + 1]],
      [1, () => ["removeMember", random.pick(this.#ids)]],
    );
  }

  /** A trouble of a machine or the network, during which a server may be restarted. */
  #hazard(): PlannedStep[] {
    const random = this.#random;
    const [a, b] = this.#shuffled(this.#ids) as [number, number];
    const hazard = random.weighted<PlannedStep>(
      [3, () => ["freeze", random.oneIn(4) ? this.#some() : [a]]],
      [2, () => ["isolate", random.oneIn(4) ? this.#some() : [a]]],
      [2, () => ["slowLink", a, b, random.pick([20_000, 200_000])]],
      [2, () => ["slowReader", a]],
      [1, () => ["slowDisk", a, random.pick([200, 4000])]],
      [2, () => ["fillDisk", a]],
      [2, () => ["stepClock", a, random.pick([-DAY_SECONDS, -60, 60, DAY_SECONDS])]],
      [2, () => ["breakNameService", random.pick(["failing", "hanging"])]],
    );
    this.#usesNames ||= hazard[0] === "breakNameService";
    const victim = [random.pick([a, b])];
    const meanwhile: PlannedStep[] = random.oneIn(3) ? [] : [[random.pick(["stop", "kill"]), victim]];
    return [
      ["start", this.#ids],
      hazard,
      ...meanwhile,
      ["wait", random.pick([1000, 3000, 8000, 12_000])],
      ["heal"],
      ["start", victim],
    ];
  }

  #maybeWrite(): PlannedStep[] {
    return this.#random.oneIn(3) ? [] : [["write"]];
  }

  #order(): RestartOrder {
    return this.#random.pick(["leader last", "leader first", this.#shuffled(this.#ids)]);
  }

  #majority(): number[] {
    return this.#shuffled(this.#ids.slice(0, this.#voters))
      .slice(0, (this.#voters + 1) / 2)
      .sort();
  }

  /** At least one server. */
  #some(): number[] {
    return this.#shuffled(this.#ids)
      .slice(0, 1 + this.#random.rng.below(this.#ids.length))
      .sort();
  }

  #shuffled(ids: readonly number[]): number[] {
    const rest = [...ids];
    return ids.flatMap(() => rest.splice(this.#random.rng.below(rest.length), 1));
  }
}
