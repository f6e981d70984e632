import { OpCode } from "../../src/protocol/opcode.ts";
import { GetChildrenRequest } from "../../src/protocol/records/proto.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";
import { Interval, wait } from "./interval.ts";
import type { GreedyJob, LoadResult } from "./jobs.ts";
import { LatencyHistogram } from "./latency-histogram.ts";
import { SetupClient } from "./setup-client.ts";
import {
  createTemplate,
  deleteTemplate,
  encodeFrame,
  getTemplate,
  HEADER,
  taggedData,
  XID_AT,
} from "./templates.ts";
import { WireConnection } from "./wire-connection.ts";

export const LISTED_CHILDREN = 200_000;
const PARENT = "/greedy-list";
const LARGE = "/greedy-large";
/** Roughly the largest create payload under the default `jute.maxbuffer`. */
const LARGE_BYTES = 1024 * 1024 - 1024;
const LARGE_READS_IN_FLIGHT = 16;
/** The delay between changes to the list. The list keeps changing so that a reply cache cannot help. */
const CHURN_MS = 2;
const NO_DATA = Buffer.alloc(0);

const childPath = (index: number): string => `${PARENT}/child-${String(index).padStart(10, "0")}`;

/** Runs a client that sends requests as fast as it can, and counts its replies. */
export async function runGreedy(job: GreedyJob): Promise<LoadResult> {
  const port = job.ports[0]!;
  const setup = await SetupClient.connect(port);
  const isList = job.requestsFor === "list";
  const reader = isList ? await lister(setup, port) : await largeReader(setup, port);
  let hasEnded = false;
  const churning = isList ? churn(setup, () => hasEnded) : undefined;
  await wait(job.warmupMs);
  const interval = new Interval(job.serverPids);
  const before = reader.replies;
  await wait(job.measureMs);
  const result = interval.end(reader.replies - before, new LatencyHistogram());
  hasEnded = true;
  await Promise.all([reader.stop(), churning]);
  await setup.close();
  return result;
}

async function lister(setup: SetupClient, port: number): Promise<Repeater> {
  if ((await setup.exists(PARENT)) === undefined) {
    await setup.demand(createTemplate(PARENT, NO_DATA).frame, `create ${PARENT}`);
    await forEachIndex(LISTED_CHILDREN, 500, (i) =>
      setup.demand(createTemplate(childPath(i), NO_DATA).frame, "create"),
    );
  }
  const frame = encodeFrame(OpCode.getChildren, (w) =>
    GetChildrenRequest.write(w, { path: PARENT, watch: false }),
  );
  // The list lacks one child while that is being replaced.
  return new Repeater(port, frame, 1, (count) => count === LISTED_CHILDREN || count === LISTED_CHILDREN - 1);
}

async function largeReader(setup: SetupClient, port: number): Promise<Repeater> {
  if ((await setup.exists(LARGE)) === undefined)
    await setup.demand(createTemplate(LARGE, taggedData(0, LARGE_BYTES)).frame, `create ${LARGE}`);
  const { frame } = getTemplate(LARGE, 0, LARGE_BYTES);
  return new Repeater(port, frame, LARGE_READS_IN_FLIGHT, (length) => length === LARGE_BYTES);
}

/** Deletes and recreates children throughout the list. */
async function churn(client: SetupClient, hasEnded: () => boolean): Promise<void> {
  while (!hasEnded()) {
    const path = childPath(Math.floor(Math.random() * LISTED_CHILDREN));
    await Promise.all([
      client.demand(deleteTemplate(path).frame, `delete ${path}`),
      client.demand(createTemplate(path, NO_DATA).frame, `create ${path}`),
    ]);
    await wait(CHURN_MS);
  }
}

/** Keeps a number of copies of one request in flight. */
class Repeater {
  replies = 0;
  readonly #ended: Promise<void>;
  #isStopping = false;

  /** @param isRight checks the first int of each reply's body */
  constructor(port: number, frame: Buffer, depth: number, isRight: (first: number) => boolean) {
    let sent = 0;
    this.#ended = new Promise((resolve, reject) => {
      const send = (): void => {
        frame.writeInt32BE(++sent, XID_AT);
        connection.write(frame);
      };
      const connection: WireConnection = new WireConnection(port, {
        opened: () => {
          while (sent < depth) send();
        },
        frame: (bytes, start) => {
          if (++this.replies > sent) return;
          if (bytes.readInt32BE(start + HEADER - 4) !== 0 || !isRight(bytes.readInt32BE(start + HEADER)))
            reject(new Error("the greedy client got a wrong reply"));
          else if (!this.#isStopping) send();
          else if (this.replies === sent) connection.leave();
        },
        turnEnd() {},
        closed: (error) =>
          this.#isStopping ? resolve() : reject(error ?? new Error("the server closed the connection")),
      });
    });
    // It is awaited in `stop`.
    this.#ended.catch(() => {});
  }

  stop(): Promise<void> {
    this.#isStopping = true;
    return this.#ended;
  }
}
