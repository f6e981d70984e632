import { expect, test } from "vitest";
import { createPrng } from "../../../../../src/base/prng.ts";
import type { Request } from "../../../../../src/core/pipeline/connections/connection.ts";
import { BackPressure } from "../../../../../src/core/pipeline/flow/back-pressure.ts";
import { OpCode } from "../../../../../src/protocol/opcode.ts";
import { newContext, openConnection, requestOf } from "../../../../support/core/pipeline-parts.ts";
import { pick } from "../../../../support/core/random-writes.ts";
import { serverOptions } from "../../../../support/core/server-options.ts";

test.each([-1, 0, 500])(
  "with largeRequestThreshold=%i, only the requests of clients that read count towards the limits",
  (threshold) => {
    const rng = createPrng(3);
    const server = serverOptions({
      limits: { largeRequestThresholdBytes: threshold, largeRequestsMaxBytes: 100_000 },
    });
    const context = newContext({ server });
    const pressure = new BackPressure(
      server.limits,
      context.outbox,
      { requests: 1000 },
      { bufferBytesMax: 1500 },
    );
    const connections = [openConnection(context), openConnection(context)];
    const pending: Request[] = [];
    const sum = (sizes: number[]) => sizes.reduce((a, b) => a + b, 0);
    for (let step = 0; step < 300; step++) {
      const connection = pick(rng, connections);
      if (rng.below(3) === 0)
        pressure[pick(rng, ["awaitOutput", "outputBlocked", "outputTaken", "outputTaken"] as const)](
          connection,
        );
      else if (rng.below(8) < pending.length) pressure.finished(pending.shift()!);
      else {
        pending.push(
          requestOf({ op: OpCode.setData, body: new Uint8Array(pick(rng, [0, 492, 493, 992])) }, connection),
        );
        pressure.accepted(pending.at(-1)!);
      }
      const sizes = pending
        .filter((each) => !each.connection!.flow.awaitsHost)
        .map(({ frame }) => frame.length);
      const room = 100_000 - sum(sizes.filter((size) => size > threshold));
      expect([pressure.inProcess, pressure.inPipeline, pressure.hasTooManyRequestBytes]).toEqual([
        pending.length,
        sizes.length,
        sum(sizes) > 1500,
      ]);
      expect([room, room + 1].map((size) => pressure.rejectionOf(size) !== undefined)).toEqual([
        false,
        threshold >= 0,
      ]);
    }
  },
);
