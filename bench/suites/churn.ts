import { setTimeout as wait } from "node:timers/promises";
import { type MultiOp, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import type { BenchContext } from "../bench-context.ts";
import { SetupClient } from "../load/setup-client.ts";
import { createTemplate, encodeFrame, OPEN_ACL } from "../load/templates.ts";
import { inTurns } from "../rounds.ts";
import { takeStallMs } from "../servers/process-probes.ts";
import { cost, type Measured } from "../workloads.ts";
import { requireCount } from "./long-work.ts";

const VALUES = [20, 50, 100, 200].map((bytes) => Buffer.alloc(bytes, 0x78));
/** One znode in this many survives. They are spread evenly, so that no block becomes empty by itself. */
const SURVIVOR_SPACING = 21;
/** The multis are small, so that the longest stall is that of the compaction and not that of a request. */
const OPS_PER_MULTI = 50;
const MULTIS_IN_FLIGHT = 4;
/** The time in which a server can return memory after its last compaction step. */
const RETURN_MS = 2000;

function inMultis(client: SetupClient, count: number, opsOf: (index: number) => MultiOp[]): Promise<void> {
  return forEachIndex(Math.ceil(count / OPS_PER_MULTI), MULTIS_IN_FLIGHT, (batch) => {
    const first = batch * OPS_PER_MULTI;
    const ops = Array.from({ length: Math.min(OPS_PER_MULTI, count - first) }, (_, i) => opsOf(first + i));
    return client.demand(
      encodeFrame(OpCode.multi, (w) => writeMultiRequest(w, ops.flat())),
      "multi",
    );
  });
}

/** Fills a tree with small values, deletes most of them, and measures what the server gives back. */
export async function churn(context: BenchContext): Promise<Measured> {
  const { subjects, rounds, znodes } = context.options;
  const shape = { servers: 1, hasStallProbe: true, settings: { snapCount: 100_000_000 } };
  const pathOf = (index: number): string => `/churn/${index}`;
  const figures = await inTurns(subjects, rounds, async (name) => {
    await using cluster = await context.start(name, shape);
    const server = cluster.processes[0]!;
    const client = await SetupClient.connect(cluster.port);
    await client.demand(createTemplate("/churn", Buffer.alloc(0)).frame, "create");
    await inMultis(client, znodes, (i) => [
      { type: OpCode.create, path: pathOf(i), data: VALUES[i % VALUES.length]!, acl: OPEN_ACL, flags: 0 },
    ]);
    await cluster.settle();
    const fullMib = cluster.residentMib;
    await takeStallMs(server);
    await inMultis(client, znodes, (i) =>
      i % SURVIVOR_SPACING === 0 ? [] : [{ type: OpCode.delete, path: pathOf(i), version: -1 }],
    );
    requireCount((await client.exists("/churn"))?.numChildren, Math.ceil(znodes / SURVIVOR_SPACING));
    await client.close();
    await cluster.settle();
    await wait(RETURN_MS);
    return [cluster.residentMib, fullMib, await takeStallMs(server)];
  });
  return {
    metrics: [cost("RSS after", "MiB"), cost("RSS before", "MiB"), cost("longest stall", "ms")],
    figures,
  };
}
