import * as wire from "../../test/support/wire/requests.ts";
import { RandomValues } from "./random-values.ts";
import type { SeededRandom } from "./seeded-random.ts";
import type { StreamRequest } from "./stream.ts";

const DAY_MS = 86_400_000n;
const QUOTAS = ["/zookeeper/quota/t", "/zookeeper/quota/t/a", "/zookeeper/quota/t/b"] as const;

/** A multi (opcode 14) or multiRead (opcode 22) whose operations the shrinker may remove. */
export function multiOf(op: number, parts: readonly StreamRequest[]): StreamRequest {
  return { ...(op === 14 ? wire.multi : wire.multiRead)(...parts), parts };
}

/** Adds data and ACL to the label, so that a printed stream can be repeated by hand. */
function detailed(
  request: StreamRequest,
  data?: Uint8Array | string | null,
  acls = wire.OPEN,
): StreamRequest {
  let { label } = request;
  if (data instanceof Uint8Array) label += ` data=(${data.length} bytes)`;
  else if (data !== undefined) label += ` data=${JSON.stringify(data)}`;
  if (acls !== wire.OPEN) label += ` acl=${acls.map(({ perms, scheme, id }) => `${perms}:${scheme}:${id}`)}`;
  return { ...request, label };
}

/** Generates single requests of every kind. */
export class RandomRequests {
  readonly #rng: SeededRandom;
  readonly #values: RandomValues;

  constructor(rng: SeededRandom) {
    this.#rng = rng;
    this.#values = new RandomValues(rng);
  }

  #createAt(path: string, options: wire.CreateFields): StreamRequest {
    const data = this.#values.data();
    const acl = this.#values.acls();
    return detailed(wire.create(path, { ...options, data, acl }), data, acl);
  }

  #create(): StreamRequest {
    // A "box" never gets children. Otherwise the servers would delete it at a time that the stream does not control.
    if (this.#rng.oneIn(15)) return this.#createAt(this.#values.child("box"), { op: 19, flags: 4 });
    const flags = this.#rng.pick([0, 0, 0, 0, 0, 0, 0, 0, 1, 1, 2, 3, 5, 5, 6]);
    const op = flags >= 5 ? 21 : this.#rng.pick([1, 15]);
    return this.#createAt(this.#values.newPath([2, 3, 6].includes(flags)), { op, flags, ttl: DAY_MS });
  }

  #change(): StreamRequest {
    const values = this.#values;
    const setData = (data = values.data()): StreamRequest =>
      detailed(wire.setData(values.path(), data, values.version()), data);
    return this.#rng.weighted(
      [4, () => this.#create()],
      [3, () => wire.remove(values.pathToDelete(), values.version())],
      [3, setData],
    );
  }

  /** A write that may be pipelined. */
  write(): StreamRequest {
    if (!this.#rng.oneIn(5)) return this.#change();
    const part = (): StreamRequest =>
      this.#rng.oneIn(5) ? wire.check(this.#values.path(), this.#values.version()) : this.#change();
    return multiOf(
      14,
      this.#rng.oneIn(5) ? this.#dependentParts() : wire.neverRenewal(this.#rng.upTo(4, part)),
    );
  }

  /** Operations that each depend on the effect of the earlier ones. */
  #dependentParts(): StreamRequest[] {
    const path = this.#values.child("multi");
    return [
      this.#createAt(path, { op: 15 }),
      wire.setData(path, "y", 0),
      wire.create(`${path}/a`, { flags: this.#rng.pick([0, 1]) }),
      wire.check(path, this.#rng.pick([0, 1, 1, 1])),
      wire.remove(`${path}/a`),
      wire.remove(path),
    ];
  }

  setAcl(): StreamRequest {
    const acls = this.#values.acls();
    return detailed(wire.setAcl(this.#values.path(), acls, this.#values.version()), undefined, acls);
  }

  /** A write that can be decoded, but that no client library would send. */
  oddWrite(): StreamRequest {
    const rng = this.#rng;
    const box = this.#values.child("box");
    const special = rng.pick(["", "/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota", null]);
    return rng.pick([
      this.#createAt(box, { op: rng.pick([1, 15, 19]), flags: rng.pick([-1, 0, 1, 2, 4, 5, 6, 7]) }),
      this.#createAt(box, {
        op: 21,
        flags: rng.pick([5, 6]),
        ttl: rng.pick([0n, -1n, 2n ** 40n - 1n, 2n ** 40n]),
      }),
      this.#createAt(box, { op: 21, flags: rng.pick([0, 1, 4, 7]), ttl: DAY_MS }),
      wire.create(special),
      wire.remove(special),
      wire.setData(rng.pick(["", null])),
      wire.setAcl(box, null),
      wire.reconfig(null, "9", null),
    ]);
  }

  #readPath(): string {
    return this.#rng.oneIn(8) ? "/t" : this.#values.path();
  }

  read(): StreamRequest {
    const rng = this.#rng;
    const path = this.#values.isMistake() && rng.oneIn(4) ? null : this.#readPath();
    const part = (): StreamRequest =>
      rng.pick([wire.getData, wire.getChildren])(this.#readPath(), rng.oneIn(4));
    const request = rng.weighted<StreamRequest>(
      [
        12,
        () => rng.pick([wire.getData, wire.exists, wire.getChildren, wire.getChildren2])(path, rng.oneIn(2)),
      ],
      [5, () => rng.pick([wire.getAcl, wire.getAllChildrenNumber, wire.getEphemerals, wire.sync])(path)],
      [2, () => multiOf(22, rng.upTo(4, part))],
      [1, () => rng.pick([wire.whoAmI, wire.ping])],
    );
    return this.#values.isMistake() && rng.oneIn(3) ? this.truncated(request) : request;
  }

  /** The request with the end of its body missing. */
  truncated({ op, label, body }: StreamRequest): StreamRequest {
    const length = this.#rng.rng.below(body.length);
    return wire.request(op, `${label}, cut to ${length} bytes`, body.subarray(0, length));
  }

  watch(): StreamRequest {
    const rng = this.#rng;
    const path = rng.oneIn(20) ? "/" : this.#readPath();
    const wrong = this.#values.isMistake() ? rng.pick([-1, 6]) : undefined;
    return rng.weighted(
      [2, () => wire.addWatch(path, wrong ?? rng.rng.below(2))],
      [4, () => rng.pick([wire.removeWatches, wire.checkWatches])(path, wrong ?? 1 + rng.rng.below(5))],
      [1, () => this.setWatches()],
    );
  }

  /** The zxid in this request counts back from the latest one. The runner replaces it with the real value. */
  setWatches(): StreamRequest {
    const paths = (): string[] => this.#rng.upTo(2, () => this.#readPath());
    const lasting = this.#rng.oneIn(2) ? { persistent: paths(), recursive: paths() } : {};
    const age = this.#rng.rng.below(this.#rng.pick([3, 50]));
    const request = wire.setWatches(BigInt(age), {
      data: paths(),
      exist: paths(),
      child: paths(),
      ...lasting,
    });
    return { ...request, label: `${request.label} as of ${age} txns ago` };
  }

  login(): StreamRequest {
    return this.#rng.oneIn(8)
      ? this.#rng.pick([wire.auth("ip", "ignored"), wire.sasl("x")])
      : wire.auth("digest", this.#rng.pick(["ann:pw", "ann:pw", "ann:wrong", "bob:pw", "super:secret"]));
  }

  /** A request that makes the server close the connection. */
  fatal(): StreamRequest {
    const op = this.#rng.pick([0, 10, 23, 99, -2]);
    return this.#rng.pick([
      wire.request(op, `unknownOpcode ${op}`),
      wire.auth("unknown", "x"),
      this.truncated(wire.auth("digest", "ann:pw")),
      wire.check("/t"),
    ]);
  }

  /** Creates a znode with a TTL of 1 ms, or a container that has lost its last child. */
  shortLived(): StreamRequest {
    const path = this.#values.child("brief");
    if (this.#rng.oneIn(2)) return wire.multi(this.#createAt(path, { op: 21, flags: 5, ttl: 1n }));
    return wire.multi(
      wire.create(path, { op: 19, flags: 4 }),
      wire.create(`${path}/a`),
      wire.remove(`${path}/a`),
    );
  }

  /** Sets, changes or removes a quota with the requests that a shell uses. */
  quotaChange(isHard: boolean): StreamRequest[] {
    const quota = this.#rng.pick(QUOTAS);
    const limits = `${quota}/zookeeper_limits`;
    const stats = `${quota}/zookeeper_stats`;
    if (this.#rng.oneIn(5)) return [wire.remove(limits), wire.remove(stats)];
    const count = this.#rng.pick([-1, 0, 2, 5, 20]);
    const bytes = this.#rng.pick([-1, 0, 10, 40, 400]);
    const data = isHard
      ? `count=-1,bytes=-1=;byteHardLimit=${bytes};countHardLimit=${count}`
      : `count=${count},bytes=${bytes}`;
    return [
      wire.create(QUOTAS[0]),
      wire.create(quota),
      detailed(wire.create(limits, { data }), data),
      detailed(wire.setData(limits, data), data),
      wire.create(stats, { data: "count=0,bytes=0" }),
    ];
  }

  quotaUsage(): StreamRequest {
    return wire.getData(`${this.#rng.pick(QUOTAS)}/zookeeper_stats`, this.#rng.oneIn(2));
  }
}
