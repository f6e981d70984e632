import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { compare } from "../../../reliability/differential/compare.ts";
import { Deployment } from "../../../reliability/differential/deployment.ts";
import type { Received } from "../../../reliability/differential/recording-connection.ts";
import { runStream, type StreamRecording } from "../../../reliability/differential/run-stream.ts";
import { PLANTED_SETTING, search } from "../../../reliability/differential/search.ts";
import { formatStream, type Stream } from "../../../reliability/differential/stream.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";
import { addWatch, create, getData, multi, setData } from "../../support/wire/requests.ts";

// The run detects an unresponsive server itself. A busy machine must not fail a run that is still making progress.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

const OPERATIONS =
  `addWatch auth checkWatches closeSession create create2 createContainer createTTL delete exists getACL
  getAllChildrenNumber getChildren getChildren2 getData getEphemerals multi multiRead ping removeWatches setACL setData
  setWatches setWatches2 sync whoAmI`.split(/\s+/);
const MUST_OCCUR = [
  ...OPERATIONS.map((name) => `succeeded: ${name}`),
  ...[-5, -8, -101, -102, -103, -108, -110, -111, -114, -121, -125].map((code) => `error ${code}`),
  ...[1, 2, 3, 4].map((type) => `event of type ${type}`),
  ...["lets its session expire", "outlives", "reconnects", "moves and leaves behind"].map(
    (name) => `step: ${name}`,
  ),
];

/** Starts both sides for the enclosing suite, and adds the seeded run to it. */
function defineSeededRun(servers: number): { ours: Deployment; theirs: Deployment } {
  const deployments = { ours: new Deployment(), theirs: new Deployment() };
  beforeAll(() => deployments.theirs.start("apache-3.9", servers));
  beforeAll(() => deployments.ours.start("menagerie", servers));
  afterAll(() => Promise.all([deployments.ours.dispose(), deployments.theirs.dispose()]));

  test("10,000 random requests give the same results as on Apache", async () => {
    const { finding, stats } = await search(deployments, { seed: 1, requests: 10_000 }, console.log);
    expect(finding?.difference).toBeUndefined();
    expect(MUST_OCCUR.filter((name) => !stats.counts.has(name))).toEqual([]);
  });
  return deployments;
}

if (IS_FULL_TIER)
  describe("three servers", () => {
    defineSeededRun(3);
  });

describe("a standalone server", () => {
  const deployments = defineSeededRun(1);

  if (IS_FULL_TIER)
    test("an injected difference is found and shrunk", async () => {
      const ours = new Deployment();
      onTestFinished(() => ours.dispose());
      await ours.start("menagerie", 1, PLANTED_SETTING);
      const { finding } = await search(
        { ...deployments, ours },
        { seed: 1, requests: 10_000 },
        () => undefined,
      );
      // Without ACL checks, a watcher gets events for a znode that it may not read.
      expect(finding?.difference.ours).toMatch(/^event /);
      expect(formatStream(finding!.stream)).toContain(" acl=");
      expect(finding?.stream.flatMap(({ requests }) => requests).length).toBeLessThanOrEqual(4);
    });

  test("any changed byte, and any lost, repeated or swapped frame, is a difference", async () => {
    const requests = [
      addWatch("/t", 1),
      multi(create("/t/a", { flags: 1 }), setData("/t/a")),
      getData("/t/a"),
    ];
    const stream: Stream = [{ client: 0, server: 0, action: "sends", requests }];
    const [ours, theirs] = await Promise.all([
      runStream(stream, deployments.ours),
      runStream(stream, deployments.theirs),
    ]);
    expect(compare(ours, theirs)).toEqual({ allowed: [] });
    const forgeries = [...forge(ours[1]!.received)];
    expect(forgeries.length).toBeGreaterThan(300);
    const missed = forgeries.filter(([, received]) =>
      matches(ours.with(1, { ...ours[1]!, received }), theirs),
    );
    expect(missed.map(([name]) => name)).toEqual([]);
  });
});

function matches(ours: StreamRecording, theirs: StreamRecording): boolean {
  try {
    return compare(ours, theirs).difference === undefined;
  } catch (error) {
    // An event or handshake that cannot be decoded aborts the run with this error.
    expect(String(error)).toContain("frame too short");
    return false;
  }
}

function* forge(received: Received[]): Generator<[name: string, forged: Received[]]> {
  for (const [index, each] of received.entries()) {
    yield [`frame ${index} lost`, received.toSpliced(index, 1)];
    yield [`frame ${index} repeated`, received.toSpliced(index, 0, each)];
    if (index > 0)
      yield [`frame ${index} early`, received.toSpliced(index - 1, 2, each, received[index - 1]!)];
    if (each.kind === "closed") continue;
    for (const [offset, byte] of each.frame.entries()) {
      const frame = Buffer.from(each.frame);
      frame[offset] = byte ^ 1;
      yield [`frame ${index}, byte ${offset}`, received.with(index, { ...each, frame })];
    }
  }
}
