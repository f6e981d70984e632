import { RandomRequests } from "./random-requests.ts";
import { SeededRandom } from "./seeded-random.ts";
import type { Stream, StreamAction, StreamRequest, StreamStep } from "./stream.ts";

/** Generates the steps of one stream. It pipelines requests only where their results do not depend on timing. */
class RandomSteps {
  readonly #rng: SeededRandom;
  readonly #requests: RandomRequests;
  readonly #servers: number;
  readonly #clients: number;
  readonly #quotas: "none" | "soft" | "hard";
  readonly #pipelineMax: number;

  constructor(seed: number, servers: number) {
    this.#rng = new SeededRandom(seed);
    this.#requests = new RandomRequests(this.#rng);
    this.#servers = servers;
    this.#clients = 2 + this.#rng.rng.below(4);
    // The seed decides this directly, so that even a few consecutive seeds cover every kind of quota.
    this.#quotas = seed % 8 === 2 ? "hard" : seed % 2 === 0 ? "soft" : "none";
    this.#pipelineMax = this.#rng.pick([40, 120, 240]);
  }

  /** Round trips cost the most time, so streams with longer pipelines get more requests. */
  get requestsMin(): number {
    return this.#quotas === "hard" ? 400 : 20 * this.#pipelineMax;
  }

  next(): StreamStep {
    const requests = this.#requests;
    const client = this.#rng.rng.below(this.#clients);
    const server = this.#rng.rng.below(this.#servers);
    const step = (action: StreamAction, ...list: StreamRequest[]): StreamStep => ({
      client,
      server,
      action,
      requests: list,
    });
    return this.#rng.weighted(
      [this.#quotas === "hard" ? 400 : 200, () => step("sends", ...this.#pipeline())],
      // A login overtakes queued requests, so it is sent alone.
      [20, () => step("sends", requests.login())],
      [
        this.#quotas === "none" ? 0 : 25,
        () => step("sends", ...requests.quotaChange(this.#quotas === "hard")),
      ],
      [8, () => step("reconnects", requests.setWatches())],
      [3, () => step("moves and leaves behind", requests.write())],
      [4, () => step("is disconnected for", requests.fatal())],
      [this.#servers === 1 ? 4 : 0, () => step("garbles", requests.truncated(requests.write()))],
      [3, () => step(this.#rng.pick(["tries a wrong password", "claims a future zxid"]))],
      [6, () => step("closes its session")],
      [1, () => step("lets its session expire")],
      [1, () => step("outlives", requests.shortLived())],
    );
  }

  /** Apache checks ACLs and quotas against what it has applied so far. A write that changes them must come last. */
  #pipeline(): StreamRequest[] {
    const requests = this.#requests;
    const isHard = this.#quotas === "hard";
    const first = this.#rng.upTo(isHard ? 3 : this.#pipelineMax, () =>
      this.#rng.weighted(
        [isHard ? 0 : 14, () => requests.write()],
        [12, () => requests.read()],
        [4, () => requests.watch()],
        [this.#quotas === "none" ? 0 : 1, () => requests.quotaUsage()],
      ),
    );
    const last = this.#rng.weighted(
      [isHard ? 30 : 0, () => requests.write()],
      [2, () => requests.setAcl()],
      [1, () => requests.oddWrite()],
    );
    return [...first, last];
  }
}

/** The stream of a seed, for that number of servers. */
export function generateStream(seed: number, servers: number): Stream {
  const steps = new RandomSteps(seed, servers);
  const stream: StreamStep[] = [];
  for (let count = 0; count < steps.requestsMin; count += stream.at(-1)!.requests.length)
    stream.push(steps.next());
  return stream;
}
