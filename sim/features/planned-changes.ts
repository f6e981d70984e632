import { type Feature, type FeatureContext, pick } from "./feature.ts";

/** An operator who transfers the leadership and stops servers gracefully, without regard to the faults. */
export class PlannedChanges implements Feature {
  readonly weight = 8;
  readonly #context: FeatureContext;

  constructor(context: FeatureContext) {
    this.#context = context;
  }

  inject(): void {
    const { members, rng, logEvent, count } = this.#context;
    const serving = members.filter(({ peer, isPaused }) => peer?.isServing && !isPaused);
    const leader = serving.find(({ peer }) => peer?.state === "leading");
    const member = (rng.below(2) === 0 && leader) || pick(serving, rng);
    if (member === undefined) return;
    if (rng.below(3) === 0) {
      logEvent("OPERATOR", `${member.host} is stopped gracefully`);
      count(member === leader ? "graceful stops of the leader" : "graceful stops of others");
      member.stop();
      return;
    }
    const successor = rng.below(2) === 0 ? pick(members, rng)!.sid : undefined;
    logEvent(
      "OPERATOR",
      `${member.host} is asked to transfer the leadership to ${successor ?? "any follower"}`,
    );
    void member.transferLeadership(successor)?.then(({ outcome }) => count(`transfers ${outcome}`));
  }

  async finish(): Promise<void> {}
}
