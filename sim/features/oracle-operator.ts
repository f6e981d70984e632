import type { QuorumRule } from "../observe/quorum-rule.ts";
import type { VirtualMember } from "../virtual/virtual-member.ts";
import { type Feature, type FeatureContext, pick } from "./feature.ts";

/** The value of `oraclePath`. */
export const ORACLE_FILE = "/conf/oracle";

/**
 * The oracle of a two-server ensemble. It knows nothing about failures and authorizes any server at any time, but it
 * follows the rule of docs/guides/ensemble.md: it switches servers only after a write has succeeded while neither was
 * authorized.
 */
export class OracleOperator implements Feature {
  readonly weight = 14;
  readonly #context: FeatureContext;
  readonly #ruleOfBoth: QuorumRule;
  /** The server that was authorized last, as long as the other one may lack writes. */
  #preferred: VirtualMember | undefined;
  #isAllowed = false;
  #grants = 0;

  constructor(context: FeatureContext) {
    this.#context = context;
    this.#ruleOfBoth = context.world.rule;
    for (const member of context.members) member.disk.put(ORACLE_FILE, Buffer.from("0"));
  }

  inject(): void {
    if (this.#isAllowed) void this.#withdraw();
    else this.#allow();
  }

  async finish(): Promise<void> {
    if (this.#isAllowed) void this.#withdraw();
  }

  #allow(): void {
    const { members, shape, rng, world, count } = this.#context;
    const voters = members.filter(({ sid }) => shape.voters.includes(sid));
    const { sid } = (this.#preferred ??= pick(voters, rng)!);
    world.rule = { ...this.#ruleOfBoth, isQuorum: (servers) => [...servers].includes(sid) };
    this.#grants++;
    count("grants of the oracle");
    this.#write(true);
  }

  async #withdraw(): Promise<void> {
    const { operator, world } = this.#context;
    const grants = this.#grants;
    this.#write(false);
    const isWritten = await operator.setShared().then(
      () => true,
      () => false,
    );
    if (!isWritten || grants !== this.#grants) return;
    this.#preferred = undefined;
    world.rule = this.#ruleOfBoth;
  }

  #write(isAllowed: boolean): void {
    const { host, disk } = this.#preferred!;
    this.#isAllowed = isAllowed;
    this.#context.logEvent("OPERATOR", `the oracle ${isAllowed ? "allows" : "no longer allows"} ${host}`);
    disk.put(ORACLE_FILE, Buffer.from(isAllowed ? "1" : "0"));
  }
}
