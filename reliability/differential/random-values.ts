import { createHash } from "node:crypto";
import { acl, OPEN, type WireAcl } from "../../test/support/wire/requests.ts";
import type { SeededRandom } from "./seeded-random.ts";

const BAD_PATHS = [
  "/t/",
  "/t//a",
  "/t/a/",
  "/t/.",
  "/t/a/..",
  "/t/a/../b",
  "t",
  "t/a",
  "/t/\0",
  "/t/\u0001",
  "/t/😀",
];
const ANN = `ann:${createHash("sha1").update("ann:pw").digest("base64")}`;
const IDS = [
  ["world", "anyone"],
  ["world", "anyone"],
  ["auth", ""],
  ["digest", ANN],
  ["sasl", "ann"],
  ["ip", "127.0.0.1"],
  ["ip", "127.0.0.0/8"],
  ["ip", "10.0.0.0/8"],
] as const;
const ODD_IDS = [
  ["world", "nobody"],
  ["digest", "ann"],
  ["digest", "a:b:c"],
  ["ip", "1.2.3"],
  ["ip", "127.0.0.1/33"],
  ["ip", "0.0.0.0/0"],
  ["super", ""],
  ["unknown", "x"],
  ["auth", null],
] as const;
const DEPTH_MAX = 4;

/**
 * The arguments of requests. Each stream has its own names and its own rates of ACLs and mistakes, so that some streams
 * grow trees while others compete for a few znodes.
 */
export class RandomValues {
  readonly #rng: SeededRandom;
  readonly #names: readonly string[];
  readonly #aclOneIn: number;
  readonly #mistakeOneIn: number;
  /** A guess at the znodes that exist. It only steers the choice of paths; Apache decides what is correct. */
  #likely: string[] = [];

  constructor(rng: SeededRandom) {
    this.#rng = rng;
    this.#names = rng.pick([
      ["a", "b"],
      ["a", "b", "ab"],
      ["a", "b", "ü 木", "...", "zookeeper"],
    ]);
    this.#aclOneIn = rng.pick([3, 10, 100]);
    this.#mistakeOneIn = rng.pick([12, 50, 200]);
  }

  isMistake(): boolean {
    return this.#rng.oneIn(this.#mistakeOneIn);
  }

  /** A valid path whose parent probably exists. */
  child(name: string = this.#rng.pick(this.#names)): string {
    const parent = this.#rng.oneIn(4) ? "/t" : (this.#rng.pick(this.#likely) ?? "/t");
    return `${parent.split("/", DEPTH_MAX).join("/")}/${name}`;
  }

  /** A path to create. */
  newPath(isSequential: boolean): string {
    if (this.isMistake()) return this.#rng.pick(BAD_PATHS);
    const path = this.child();
    if (!isSequential && !this.#likely.includes(path)) this.#likely.push(path);
    return path;
  }

  /** A path below `/t` that probably exists. */
  path(): string {
    if (this.isMistake()) return this.#rng.pick(BAD_PATHS);
    return this.#rng.weighted(
      [this.#likely.length > 0 ? 20 : 0, () => this.#rng.pick(this.#likely)],
      [5, () => `/t/${this.#rng.pick(this.#names)}`],
      [2, () => this.child()],
      [1, () => this.child(this.#rng.pick(["box", `a000000000${this.#rng.rng.below(4)}`]))],
    );
  }

  /** A path to delete. */
  pathToDelete(): string {
    const path = this.path();
    this.#likely = this.#likely.filter((other) => !other.startsWith(path));
    return path;
  }

  version(): number {
    return this.#rng.oneIn(4) ? this.#rng.pick([0, 0, 0, 1, 1, 2, 3, -2, 2 ** 31 - 1]) : -1;
  }

  data(): Uint8Array | string | null {
    const { rng } = this.#rng;
    if (this.#rng.oneIn(20)) return rng.bytes(rng.below(this.#rng.oneIn(50) ? 70_000 : 300));
    return this.#rng.pick([null, "", String(rng.below(100)), String(rng.uint32())]);
  }

  acls(): readonly WireAcl[] {
    if (!this.#rng.oneIn(this.#aclOneIn)) return OPEN;
    const entries = this.#rng.upTo(4, () => {
      const [scheme, id] = this.isMistake() ? this.#rng.pick(ODD_IDS) : this.#rng.pick(IDS);
      const permissions = this.isMistake() ? this.#rng.pick([-1, 32]) : this.#rng.rng.below(32);
      return acl(this.#rng.oneIn(3) ? 31 : permissions, scheme, id);
    });
    // Apache fails when it compares a null id with an earlier entry of the same permissions and scheme.
    return entries.map((entry) => {
      const first = entries.find(({ perms, scheme }) => perms === entry.perms && scheme === entry.scheme);
      return entry === first ? entry : { ...entry, id: entry.id ?? "" };
    });
  }
}
