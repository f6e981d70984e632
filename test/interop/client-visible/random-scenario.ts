import type { Rng } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import {
  acl,
  addWatch,
  auth,
  check,
  checkWatches,
  create,
  exists,
  getAcl,
  getAllChildrenNumber,
  getChildren,
  getChildren2,
  getData,
  getEphemerals,
  multi,
  multiRead,
  neverRenewal,
  OPEN,
  remove,
  removeWatches,
  setAcl,
  setData,
  setWatches,
  sync,
  type WireAcl,
  type WireRequest,
  whoAmI,
} from "../../support/wire/requests.ts";
import type { ScenarioClient } from "../../support/wire/scenario-client.ts";
import { type Scenario, type ScenarioContext, scenario } from "../support/scenario.ts";

const NAMES = ["a", "b", "c"];
const CLIENT_NAMES = ["one", "two", "three"];

/**
 * Generates requests that mostly succeed, often fail, and are occasionally nonsensical. A seed gives the same requests.
 */
class SeededRandom {
  readonly #rng: Rng;

  constructor(seed: number) {
    this.#rng = createPrng(seed);
  }

  below(bound: number): number {
    return this.#rng.below(bound);
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }

  isRare(oneIn: number): boolean {
    return this.below(oneIn) === 0;
  }

  path(): string {
    if (this.isRare(60)) return this.pick(["/t/", "/t//a", "/t/a/.", "", "t", "/t/a/../b"]);
    let path = "/t";
    for (let depth = 1 + this.below(3); depth > 0; depth--) path += `/${this.pick(NAMES)}`;
    return path;
  }

  version(): number {
    return this.pick([-1, -1, -1, 0, 1, 2, 3, -2]);
  }

  acls(): readonly WireAcl[] {
    if (this.below(4) > 0) return OPEN;
    return this.pick<readonly WireAcl[]>([
      [acl(1, "world", "anyone")],
      [acl(1 + this.below(31), "world", "anyone")],
      [acl(31, "auth", "")],
      [acl(31, "digest", "ann:hash"), acl(this.below(32), "world", "anyone")],
      [acl(31, "ip", "127.0.0.0/8")],
      [acl(31, "ip", "10.0.0.0/8"), acl(1, "world", "anyone")],
      [],
    ]);
  }

  create(): WireRequest {
    const data = this.pick(["", "x", "some data", null]);
    const op = this.pick([1, 1, 1, 15, 19, 21] as const);
    if (op === 19) return create(this.path(), { op, data, flags: 4, acl: this.acls() });
    if (op === 21)
      return create(this.path(), { op, data, flags: this.pick([5, 6]), acl: this.acls(), ttl: 90_000n });
    return create(this.path(), { op, data, flags: this.pick([0, 0, 0, 0, 1, 1, 2, 3]), acl: this.acls() });
  }

  write(): WireRequest {
    switch (this.below(10)) {
      case 0:
      case 1:
      case 2:
      case 3:
        return this.create();
      case 4:
      case 5:
        return remove(this.path(), this.version());
      case 6:
      case 7:
        return setData(this.path(), this.pick(["", "1", "22", null]), this.version());
      case 8:
        return setAcl(this.path(), this.acls(), this.version());
      default:
        return multi(...neverRenewal(Array.from({ length: 1 + this.below(4) }, () => this.part())));
    }
  }

  part(): WireRequest {
    const part = this.pick(["create", "remove", "setData", "check"]);
    if (part === "remove") return remove(this.path(), this.version());
    if (part === "setData") return setData(this.path(), "m", this.version());
    if (part === "check") return check(this.path(), this.version());
    return create(this.path(), {
      flags: this.pick([0, 0, 1, 2]),
      acl: this.acls(),
      op: this.pick([1, 15] as const),
    });
  }

  read(): WireRequest {
    const watch = this.below(2) === 0;
    switch (this.below(9)) {
      case 0:
      case 1:
        return getData(this.path(), watch);
      case 2:
      case 3:
        return exists(this.path(), watch);
      case 4:
        return getChildren(this.path(), watch);
      case 5:
        return getChildren2(this.path(), watch);
      case 6:
        // Not with an arbitrary path: Apache miscounts the empty path (see the table of divergences).
        return this.pick([getAcl(this.path()), getAllChildrenNumber(`/t/${this.pick(NAMES)}`)]);
      case 7:
        return this.pick([getEphemerals("/t"), sync(this.path()), whoAmI]);
      default:
        return multiRead(getData(this.path()), getChildren(this.path()));
    }
  }

  watch(zxid: bigint): WireRequest {
    const paths = (): string[] => Array.from({ length: this.below(3) }, () => this.path());
    switch (this.below(5)) {
      case 0:
      case 1:
        return addWatch(this.path(), this.below(2));
      case 2:
        return removeWatches(this.path(), 1 + this.below(5));
      case 3:
        return checkWatches(this.path(), 1 + this.below(5));
      default:
        return setWatches(zxid, {
          data: paths(),
          exist: paths(),
          child: paths(),
          persistent: paths(),
          recursive: paths(),
        });
    }
  }
}

const SET_ACL = 7;

/**
 * Several requests in one segment, whose replies and events have a fixed order. setACL is excluded: Apache checks later
 * requests against the old ACL until it is applied, whereas we use the new one.
 */
function batch(rng: SeededRandom): WireRequest[] {
  const length = 2 + rng.below(8);
  const drawn = Array.from({ length }, () => (rng.below(3) === 0 ? rng.read() : rng.write()));
  return [...drawn.filter((request) => request.op !== SET_ACL), getData(rng.path())];
}

/** The other kinds of step: connection and session events. */
async function connectionEvent(
  t: ScenarioContext,
  rng: SeededRandom,
  clients: ScenarioClient[],
  index: number,
): Promise<void> {
  const client = clients[index]!;
  switch (rng.below(4)) {
    case 0:
      // One id only: two would be expanded in hash order.
      await client.call(auth("digest", "ann:pw"));
      break;
    case 1:
      await client.reconnect();
      break;
    case 2:
      // Ephemerals are deleted in no particular order, so their events are unordered too.
      await client.call(
        { op: -11, label: "closeSession", body: Buffer.alloc(0) },
        { areEventsUnordered: true },
      );
      for (const other of clients) {
        if (other !== client) await other.settle({ areEventsUnordered: true });
      }
      clients[index] = await t.connect(`${client.name}'`);
      break;
    default:
      for (const other of clients) await other.settle();
  }
}

/** Three clients that take turns to perform `steps` random actions. Everything that they see is compared. */
export function randomScenario(seed: number, steps: number): Scenario {
  return scenario(`seed ${seed}, ${steps} steps`, async (t) => {
    const rng = new SeededRandom(seed);
    const clients: ScenarioClient[] = [];
    for (const name of CLIENT_NAMES) clients.push(await t.connect(name));
    for (let step = 0; step < steps; step++) {
      const index = rng.below(clients.length);
      const roll = rng.below(100);
      if (roll < 10) await clients[index]!.pipeline(batch(rng));
      else if (roll < 50) await clients[index]!.call(rng.write());
      else if (roll < 80) await clients[index]!.call(rng.read());
      else if (roll < 94)
        await clients[index]!.call(rng.watch(t.transcript.zxidAt(BigInt(rng.below(steps)))));
      else await connectionEvent(t, rng, clients, index);
    }
    for (const client of clients) await client.settle();
    await clients[0]!.call(getChildren2("/t"));
  });
}
