import type { Rng } from "../../../src/base/ports.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";
import { Packer } from "../wire/jute.ts";
import {
  acl,
  check,
  create,
  multi,
  OPEN,
  remove,
  request,
  setAcl,
  setData,
  type WireRequest,
} from "../wire/requests.ts";
import type { HarnessClient } from "./core-harness.ts";

/** Few paths, so that random requests collide. Parents come first, and `/ab` begins like `/a`. */
export const FEW_PATHS: readonly string[] = ["/a", "/ab", "/a/b", "/a/c", "/ab/c", "/a/b/c", "/a/b/d"];

export function pick<T>(rng: Rng, items: readonly T[]): T {
  return items[rng.below(items.length)]!;
}

/** Sends the requests without reading their replies. */
export function submit(client: HarnessClient, ...requests: WireRequest[]): void {
  for (const { op, body } of requests) client.request(op, body);
}

/** Any kind of write, which may fail. It never takes a permission away. */
export function randomWrite(rng: Rng): WireRequest {
  const kind = rng.below(8);
  if (kind === 0) return setAcl(pick(rng, FEW_PATHS), [...OPEN, acl(1, "ip", `192.0.2.${rng.below(3)}`)]);
  if (kind > 2) return randomPart(rng);
  const parts = Array.from({ length: 1 + rng.below(3) }, () => randomPart(rng));
  return kind === 1 ? multi(...parts) : multi(...parts, check(pick(rng, FEW_PATHS), rng.below(2)));
}

function randomPart(rng: Rng): WireRequest {
  const path = pick(rng, FEW_PATHS);
  const data = pick(rng, [null, "", `value ${rng.below(1000)}`, `${rng.below(1000)}`]);
  const unconditional = new Packer().buffer(path).int(-1).done();
  return pick(rng, [
    create(path, { data }),
    create(path, { data, op: 15 }),
    create(path, { data, flags: pick(rng, [1, 1, 2, 3]) }),
    { ...create(path, { data }), op: OpCode.createIfNotExists },
    setData(path, data),
    setData(path, data, rng.below(2)),
    remove(path),
    request(pick(rng, [OpCode.tryRemove, OpCode.removeRecursive]), `bulk delete ${path}`, unconditional),
  ]);
}
