import type { WorkloadClient } from "../run/ensemble-workload.ts";
import { type Feature, type FeatureContext, type PartitionActions, pick } from "./feature.ts";

/** The time for the two clients to get their sessions, before the partition. */
const CONNECT_MS = 100;
/** Delays after the partition. By then the others usually have a leader, and the old one has not stepped down. */
const WRITE_MS = 300;
const READS_MS = [600, 750, 900];
const CUT_MS = 1500;

/** A write and a sync. */
export const PARTITION_ACTIONS: PartitionActions = {
  write: (self) => self.setShared(),
  read: ({ client }) => client.sync("/"),
};

/**
 * Replaces a leader before it notices. The other servers see its links fail at once, as after a reset by a firewall,
 * while the leader just stops receiving. For up to syncLimit, two servers then believe that they lead.
 */
export class DeposedLeaders implements Feature {
  readonly weight = 3;
  readonly #context: FeatureContext;
  readonly #clients = new Set<WorkloadClient>();
  #strikes = 0;
  #hasEnded = false;

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  inject(): void {
    const { members, network, rng, logEvent, count, createClient, partitionActions } = this.#context;
    const leader = members.find(({ peer }) => peer?.state === "leading" && peer.isServing);
    const others = members.filter((member) => member !== leader);
    const follower = pick(
      others.filter(({ peer }) => peer?.state === "following"),
      rng,
    );
    if (leader === undefined || follower === undefined) return;
    const number = ++this.#strikes;
    const reader = createClient(`r${number}`, leader.sid);
    const writer = createClient(`x${number}`, follower.sid);
    this.#clients.add(reader).add(writer);
    this.#afterCut(0, () => {
      logEvent("FAULT", `only the others notice that leader ${leader.host} is cut off`);
      count("leaders deposed unawares");
      for (const { host } of others) {
        network.cut(leader.host, host);
        network.cut(host, leader.host);
        network.resetAt(host, leader.host);
      }
    });
    this.#afterCut(WRITE_MS, () => void writer.attempt(partitionActions.write));
    for (const ms of READS_MS) this.#afterCut(ms, () => void reader.attempt(partitionActions.read));
    this.#afterCut(CUT_MS, () => {
      for (const { host } of others) network.heal(leader.host, host);
      for (const client of [reader, writer]) if (this.#clients.delete(client)) client.kill();
    });
  }

  stop(): void {
    this.#hasEnded = true;
    for (const client of this.#clients) client.kill();
  }

  async finish(): Promise<void> {}

  #afterCut(ms: number, act: () => void): void {
    this.#context.clock.after(CONNECT_MS + ms, () => {
      if (!this.#hasEnded) act();
    });
  }
}
