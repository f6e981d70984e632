import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";

/**
 * One client's order of the addresses of its names. A name with several addresses stands for several servers, and the
 * client's state machine refers to them by their position in this order.
 */
export class AddressOrder {
  readonly #random: (() => number) | undefined;
  /** The addresses of each name at its last lookup, each with a random rank. */
  readonly #ranks = new Map<string, Map<string, number>>();

  /** @param random undefined keeps the resolver's order */
  constructor(random: (() => number) | undefined) {
    this.#random = random;
  }

  /**
   * Returns the lookup for one connection attempt. It begins with the address at `index`. Node.js goes on to the others
   * if that one refuses or is silent, and to the other IP version, whose addresses are taken for the same servers.
   *
   * @param counted receives the number of servers that the name stands for
   */
  lookupFrom(index: number, counted: (servers: number) => void): LookupFunction {
    return (name, options, done) => {
      process.getBuiltinModule("node:dns").lookup(name, { ...options, all: true }, (error, found) => {
        if (error) return done(error, []);
        const sorted = this.#sorted(name, found);
        const families = [...new Set(found.map(({ family }) => family))].map((family) =>
          sorted.filter((each) => each.family === family),
        );
        counted(Math.max(...families.map(({ length }) => length)));
        const ordered = families.flatMap((all) => all.map((_, at) => all[(index + at) % all.length]!));
        if (options.all) done(null, ordered);
        else done(null, ordered[0]!.address, ordered[0]!.family);
      });
    };
  }

  /**
   * An address keeps its rank, because name servers rotate their records, and a round must still reach every server.
   */
  #sorted(name: string, found: readonly LookupAddress[]): LookupAddress[] {
    const before = this.#ranks.get(name);
    const distinct = [...new Map(found.map((each) => [each.address, each])).values()];
    const newRank = (at: number): number => (distinct.length > 1 && this.#random?.()) || at;
    const ranks = new Map(distinct.map(({ address }, at) => [address, before?.get(address) ?? newRank(at)]));
    this.#ranks.set(name, ranks);
    return distinct.sort((one, other) => ranks.get(one.address)! - ranks.get(other.address)!);
  }
}
