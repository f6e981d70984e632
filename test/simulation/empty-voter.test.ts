// When a quorum with an empty voter serves, and when it waits (docs/internals/repair.md#waiting-for-an-absent-voter).
import { describe, expect, it } from "vitest";
import { DATA_DIRECTORY } from "../../sim/observe/durable-view.ts";
import { createPrng } from "../../src/base/prng.ts";
import { range } from "../support/data/storage.ts";
import { leaderOf } from "./script.ts";
import { ALL, INIT_LIMIT_MS, RECORDED_MS, Site } from "./site.ts";

const FIRST_LOG = `${DATA_DIRECTORY}log.100000001`;

const linesOf = (sids: readonly number[]): string[] =>
  sids.map((sid) => `server.${sid}=s${sid}:2888:3888:participant;2181`);

describe("a first start", () => {
  it.each([
    { order: [1, 2, 3, 4, 5], leader: 3 },
    { order: [5, 4, 3, 2, 1], leader: 5 },
  ])("in the order $order elects server $leader as soon as a majority runs", ({ order, leader }) =>
    Site.run({ voters: 5 }, async (site) => {
      for (const sid of order.slice(0, 2)) {
        site.start(sid);
        await site.advance(1000);
      }
      site.start(order[2]!);
      expect(await site.serve(order.slice(0, 3), INIT_LIMIT_MS / 2)).toBe(true);
      site.start(...order.slice(3));
      expect(await site.serve(order)).toBe(true);
      expect(leaderOf(site.cluster)).toBe(leader);
    }),
  );

  it.each(range(1, 40))("serves if one of two dies midway, and the third starts (seed %i)", (seed) =>
    Site.run({ seed }, async (site) => {
      const victim = 1 + (seed % 2);
      site.duringFirstStart(2 * seed, () => site.kill(victim));
      site.start(1, 2);
      await site.advance(1500);
      site.kill(victim);
      await site.advance(2 * INIT_LIMIT_MS);
      site.start(3);
      expect(await site.serve([3 - victim, 3])).toBe(true);
    }),
  );

  it.each(range(1, 20))("serves if one of two restarts midway (seed %i)", (seed) =>
    Site.run({ seed }, async (site) => {
      const victim = 1 + (seed % 2);
      site.duringFirstStart(seed, () => {
        site.kill(victim);
        site.start(victim);
      });
      site.start(1, 2);
      await site.advance(1500);
      expect(await site.serve([1, 2])).toBe(true);
    }),
  );
});

describe("a new voter counts", () => {
  it("if it first starts while another is down", () =>
    Site.run({}, async (site) => {
      await site.found([1, 2]);
      site.kill(2);
      await site.advance(2 * INIT_LIMIT_MS);
      site.start(3);
      expect(await site.outcome([1, 3])).toBe("serves");
    }));

  it.each([[[1, 2]], [ALL]])("when a single server grows to three, and %j start", (sids) =>
    Site.run({}, async (site) => {
      site.configure([1], ["standaloneEnabled=true", "clientPort=2181"]);
      site.start(1);
      await site.advance(500);
      await site.write([1], "/data");
      site.kill(1);
      site.configure([1], linesOf(ALL));
      site.start(...sids);
      expect(await site.outcome(sids)).toBe("serves");
    }),
  );

  it("when a single server has grown to three, and the third first starts while the second is down", () =>
    Site.run({}, async (site) => {
      site.configure([1], ["standaloneEnabled=true", "clientPort=2181"]);
      site.start(1);
      await site.advance(500);
      await site.write([1], "/data");
      site.kill(1);
      site.configure([1], linesOf(ALL));
      site.start(1, 2);
      expect(await site.serve([1, 2])).toBe(true);
      await site.advance(RECORDED_MS);
      site.kill(1, 2);
      site.start(1, 3);
      expect(await site.outcome([1, 3])).toBe("serves");
      site.kill(1, 3);
      site.empty(3);
      site.start(1, 3);
      expect(await site.outcome([1, 3])).toBe("waits for 2");
    }));

  it("when three grow to five, and 1, 4 and 5 start", () =>
    Site.run({ voters: 5 }, async (site) => {
      site.configure(ALL, linesOf(ALL));
      await site.found(ALL);
      site.kill(...ALL);
      site.configure(ALL, linesOf(range(1, 5)));
      site.start(1, 4, 5);
      expect(await site.outcome([1, 4, 5])).toBe("serves");
    }));

  it("when three grow to five by a rolling restart", () =>
    Site.run({ voters: 5 }, async (site) => {
      site.configure(ALL, linesOf(ALL));
      await site.found(ALL);
      site.start(4, 5);
      for (const sid of ALL) {
        site.kill(sid);
        site.configure([sid], linesOf(range(1, 5)));
        await site.advance(300);
        site.start(sid);
        await site.advance(INIT_LIMIT_MS);
      }
      expect(await site.outcome(range(1, 5))).toBe("serves");
    }));

  it("when three grow to five by reconfig, and two old ones die", () =>
    Site.run({ voters: 5, settings: ["reconfigEnabled=true"] }, async (site) => {
      site.configure(ALL, linesOf(ALL));
      await site.found(ALL);
      for (const sid of [4, 5]) {
        site.configure([sid], linesOf([...ALL, sid]));
        site.start(sid);
        await site.serve([sid]);
      }
      await site.call([1], (client) => client.reconfig({ joining: linesOf([4, 5]) }));
      site.kill(2, 3);
      expect(await site.outcome([1, 4, 5])).toBe("serves");
    }));
});

describe("a leader that has just served counts an emptied voter", () => {
  // The next server is replaced shortly after the previous process has started, as with a probe of the port.
  const replacements = [50, 100, 200, 400].flatMap((gapMs) =>
    [0, 30].flatMap((diskMs) => ["321", "123", "231"].map((order) => ({ gapMs, diskMs, order }))),
  );

  it.each(replacements)("so that a rolling replacement keeps the tree (%j)", ({ gapMs, diskMs, order }) =>
    Site.run({}, async (site) => {
      await site.found(ALL);
      for (const sid of [...order].map(Number)) {
        site.member(sid).stop();
        await site.advance(200);
        site.empty(sid);
        await site.advance(2 * INIT_LIMIT_MS);
        site.start(sid);
        site.member(sid).diskSlowerByMs = diskMs;
        await site.cluster.advanceUntil(INIT_LIMIT_MS, () => site.member(sid).peer !== undefined);
        await site.advance(gapMs - 50);
      }
      expect(await site.outcome(ALL)).toBe("serves");
    }),
  );

  it.each([
    [200, "serves"],
    [2 * INIT_LIMIT_MS, "waits for 1"],
  ])("only within initLimit: after %i ms, it %s", (awayMs, outcome) =>
    Site.run({}, async (site) => {
      await site.found(ALL);
      site.kill(1);
      await site.write([3], "/late");
      site.empty(2);
      await site.advance(awayMs);
      site.start(2);
      expect(await site.outcome([2, 3], "/late")).toBe(outcome);
    }),
  );
});

describe("after a lost disk", () => {
  const groups = [
    "group.1=1:2:3",
    "group.2=4:5:6",
    "group.3=7:8:9",
    ...range(1, 9).map((n) => `weight.${n}=1`),
  ];
  const weights = ["group.1=1:2:3", "weight.1=1", "weight.2=1", "weight.3=0"];

  it.each([
    { name: "the holder is absent", behind: [1], emptied: [2], started: [1, 2], outcome: "waits for 3" },
    {
      name: "an observer runs",
      observers: 1,
      behind: [1, 4],
      emptied: [2],
      started: [1, 2, 4],
      outcome: "waits for 3",
    },
    {
      name: "the holders' group is absent",
      voters: 9,
      lines: groups,
      behind: [1, 2, 3, 6],
      emptied: [4, 5],
      started: range(1, 6),
      outcome: "waits for 7",
    },
    {
      name: "only an observer is empty",
      observers: 2,
      behind: [1],
      emptied: [4],
      started: [1, 2, 4],
      outcome: "serves",
    },
    { name: "both of two voters run", voters: 2, emptied: [2], started: [1, 2], outcome: "serves" },
    {
      name: "the absent voter is a fourth one",
      voters: 4,
      behind: [1],
      emptied: [2],
      started: ALL,
      outcome: "serves",
    },
    {
      name: "the absent voter has no weight",
      lines: weights,
      emptied: [2],
      started: [1, 2],
      outcome: "serves",
    },
  ])(
    "the ensemble $outcome if $name",
    ({ voters = 3, observers = 0, lines, behind = [], emptied, started, outcome }) =>
      Site.run({ voters, observers }, async (site) => {
        if (lines !== undefined) site.configure(range(1, voters), [...linesOf(range(1, voters)), ...lines]);
        await site.loseDisks(behind, emptied);
        site.start(...started);
        expect(await site.outcome(started, "/late")).toBe(outcome);
      }),
  );

  it("one of two voters serves with its oracle's consent", () =>
    Site.run({ voters: 2, settings: ["oraclePath=/oracle"] }, async (site) => {
      for (const sid of [1, 2]) site.member(sid).disk.put("/oracle", Buffer.from(sid === 1 ? "1" : "0"));
      await site.loseDisks([], [2]);
      site.start(1);
      expect(await site.outcome([1], "/late")).toBe("serves");
    }));

  it("an intact voter, an empty one and one with a destroyed log serve", () =>
    Site.run({}, async (site) => {
      await site.loseDisks([], [2]);
      const { disk } = site.member(3);
      disk.put(FIRST_LOG, Buffer.from(disk.get(FIRST_LOG)!).fill(0x55, 0, 4000));
      site.start(...ALL);
      expect(await site.outcome(ALL, "/late")).toBe("serves");
    }));

  it.each(["true", "false"])(
    "the wait ends if the absent voter starts empty, with db.autocreate=%s",
    (value) =>
      Site.run({}, async (site) => {
        await site.loseDisks([], [2, 3]);
        site.start(1, 2);
        expect(await site.outcome([1, 2])).toBe("waits for 3");
        site.configure([3], [...linesOf(ALL), `db.autocreate=${value}`]);
        site.start(3);
        expect(await site.outcome(ALL, "/late")).toBe("serves");
        expect(ALL.map((sid) => site.member(sid).peer!.safety)).toEqual([undefined, undefined, undefined]);
      }),
  );

  it("a holder that returns damaged does not end the wait while it alone can read the write", () =>
    Site.run({}, async (site) => {
      await site.found(ALL);
      site.kill(1);
      await site.call([3], (client) => client.exists("/"));
      await site.advance(RECORDED_MS);
      const { disk } = site.member(3);
      const record = disk.get(`${DATA_DIRECTORY}safety.committed`)!.slice();
      await site.write([3], "/late");
      site.kill(2, 3);
      site.empty(2);
      // The holder has no proof of the write, and no peer can supply the damaged record before it.
      const log = Buffer.from(disk.get(FIRST_LOG)!);
      log[log.indexOf("/late") - 110]! ^= 0xff;
      site.member(3).disk.put(FIRST_LOG, log);
      site.member(3).disk.put(`${DATA_DIRECTORY}safety.committed`, record);
      site.start(1, 2);
      await site.advance(INIT_LIMIT_MS + 500);
      site.start(3);
      expect(await site.outcome([1, 2], "/late")).toBe("waits for 3");
      expect(site.member(3).peer!.isDamaged).toBe(true);
    }));

  it("a holder that returns ends the wait long before initLimit", () =>
    Site.run({ settings: ["initLimit=200"] }, async (site) => {
      await site.loseDisks([1], [2]);
      site.start(1, 2);
      expect(await site.outcome([1, 2])).toBe("waits for 3");
      site.start(3);
      expect(await site.serve(ALL, 2000)).toBe(true);
      expect(site.lacks("/late")).toBe(false);
    }));

  describe("a voter that has already accepted the waiting leader's epoch", () => {
    const options = { voters: 5, settings: ["initLimit=200", "dataLogDir=/logs"] };
    const epochOf = (site: Site) => site.member(1).peer!.acceptedEpoch;

    /** Returns that epoch. Server 2 has accepted it from a leader that failed, and server 5 stays away. */
    async function returnDuringWait(site: Site): Promise<number> {
      site.start(1, 3, 4);
      expect(await site.outcome([1, 3, 4])).toMatch(/^waits/);
      const epoch = epochOf(site);
      site.member(2).disk.put(`${DATA_DIRECTORY}acceptedEpoch`, Buffer.from(String(epoch)));
      site.start(2);
      return epoch;
    }

    it("ends the wait long before initLimit if it completes a quorum with data", () =>
      Site.run(options, async (site) => {
        await site.loseDisks([], [4]);
        await returnDuringWait(site);
        expect(await site.serve([1, 2, 3, 4], 2000)).toBe(true);
        expect(site.lacks("/late")).toBe(false);
      }));

    // Another election could not help, and its winner might have just served, so that it would not wait.
    it.each([
      ["two others are empty", (site: Site) => site.loseDisks([1, 2], [3, 4])],
      [
        "its log has lost its end",
        async (site: Site) => {
          await site.found(range(1, 5));
          site.kill(1, 3);
          await site.advance(RECORDED_MS);
          const logs = site.logs(2);
          await site.write([2], "/late");
          await site.advance(RECORDED_MS);
          site.kill(2, 4, 5);
          site.swapLogs(2, logs);
          site.empty(4);
        },
      ],
    ])("causes no election if %s", (_, fail) =>
      Site.run(options, async (site) => {
        await fail(site);
        const epoch = await returnDuringWait(site);
        expect([await site.outcome([1, 2, 3, 4]), epochOf(site)]).toEqual([
          expect.stringMatching(/^waits/),
          epoch,
        ]);
      }),
    );
  });

  // The holder has recorded only a session as committed, so it joins, and asks for a snapshot without naming its last txn.
  it.each(range(0, 11).flatMap((seed) => [0, 150].map((diskMs) => ({ seed, diskMs }))))(
    "the write of a holder that returns during the wait is served (%j)",
    ({ seed, diskMs }) =>
      Site.run({ seed }, async (site) => {
        await site.found(ALL);
        const [behind, holder, emptied] = [0, 1, 2].map((at) => 1 + ((seed + at) % 3)) as [
          number,
          number,
          number,
        ];
        site.kill(behind);
        await site.call([holder], (client) => client.exists("/"));
        await site.advance(1000);
        await site.write([holder], "/late");
        site.kill(holder);
        site.empty(emptied);
        site.start(behind, emptied);
        // With a slow disk, the emptied voter elects the leader, but accepts its epoch later than the holder does.
        await site.cluster.advanceUntil(INIT_LIMIT_MS, () => site.member(emptied).peer !== undefined);
        site.member(emptied).diskSlowerByMs = diskMs;
        await site.advance((diskMs === 0 ? 300 : 40) * seed);
        site.start(holder);
        expect(await site.outcome(ALL, "/late")).toBe("serves");
      }),
  );

  it.each([
    [3, 1],
    [5, 1],
    [5, 2],
  ])("%i voters with %i lost disks keep every write, in any order of starts", async (voters, lostCount) => {
    const rng = createPrng(voters * 10 + lostCount);
    const all = range(1, voters);
    const shuffled = (): number[] => {
      const left = [...all];
      return all.map(() => left.splice(rng.below(left.length), 1)[0]!);
    };
    for (const seed of range(1, 15)) {
      const behind = shuffled().slice(0, rng.below((voters + 1) / 2));
      await Site.run({ seed, voters }, async (site) => {
        await site.loseDisks(behind, shuffled().slice(0, lostCount));
        for (const sid of shuffled()) {
          site.start(sid);
          const gapMs = rng.below(3) === 0 ? 4500 : 600;
          expect(await site.cluster.advanceUntil(gapMs, () => site.lacks("/late")), `seed ${seed}`).toBe(
            false,
          );
        }
        expect(await site.outcome(all, "/late"), `seed ${seed}`).toBe("serves");
      });
    }
  });
});

describe("with a missing log volume", () => {
  it.each([0, 3000])("a holder that starts after %i ms is waited for until it is mounted", (delayMs) =>
    Site.run({}, async (site) => {
      await site.loseDisks([1], [2], RECORDED_MS);
      const logs = site.swapLogs(3);
      site.start(1, 2);
      await site.advance(delayMs);
      site.start(3);
      expect(await site.outcome([1, 2], "/late")).toBe("waits for 3");
      site.kill(3);
      site.swapLogs(3, logs);
      site.start(3);
      expect(await site.outcome(ALL, "/late")).toBe("serves");
    }),
  );

  it("a voter is not waited for if the leader has all that it has recorded", () =>
    Site.run({}, async (site) => {
      await site.loseDisks([], [2], RECORDED_MS);
      site.swapLogs(3);
      site.start(...ALL);
      expect(await site.outcome(ALL, "/late")).toBe("serves");
    }));

  it("a majority serves only when one of its logs is back", () =>
    Site.run({}, async (site) => {
      await site.loseDisks([], [], RECORDED_MS);
      const logs = site.swapLogs(2);
      site.swapLogs(3);
      site.start(...ALL);
      expect(await site.outcome(ALL)).toBe("stalls");
      site.kill(2);
      site.swapLogs(2, logs);
      site.start(2);
      expect(await site.outcome(ALL, "/late")).toBe("serves");
    }));

  it("a member that has repaired itself does not count with the old log that a later mount brings back", () =>
    Site.run({ settings: ["dataLogDir=/logs"] }, async (site) => {
      await site.loseDisks([], [], RECORDED_MS);
      const oldLogs = site.swapLogs(2);
      site.start(...ALL);
      expect(await site.serve(ALL)).toBe(true);
      site.kill(1);
      await site.write([2], "/last");
      await site.advance(RECORDED_MS);
      site.kill(2, 3);
      site.swapLogs(2, oldLogs);
      site.start(1, 2);
      expect(await site.outcome([1, 2], "/last")).toBe("stalls");
      site.start(3);
      expect(await site.outcome(ALL, "/last")).toBe("serves");
    }));

  it.each(["only sessions", "an unrecorded change"])(
    "nor does a member whose unmounted log had %s after its snapshot",
    (end) =>
      Site.run({ settings: ["dataLogDir=/logs"] }, async (site) => {
        await site.found(ALL);
        await site.call([3], (client) => Promise.all(range(1, 600).map((n) => client.create(`/n${n}`))));
        site.kill(2);
        site.empty(2);
        site.start(2);
        expect(await site.serve(ALL)).toBe(true);
        await site.call([2], (client) => client.sync());
        await site.advance(RECORDED_MS);
        if (end !== "only sessions") await site.write([2], "/recent");
        site.kill(2);
        const oldLogs = site.swapLogs(2);
        site.start(2);
        expect(await site.serve(ALL)).toBe(true);
        site.kill(1);
        await site.write([2], "/last");
        await site.advance(RECORDED_MS);
        site.kill(2, 3);
        site.swapLogs(2, oldLogs);
        site.start(1, 2);
        expect(await site.outcome([1, 2], "/last")).toBe("stalls");
        site.start(3);
        expect(await site.outcome(ALL, "/last")).toBe("serves");
      }),
  );
});

it("an observer that keeps no log has not lost one", () =>
  Site.run({ observers: 1, settings: ["syncEnabled=false"] }, async (site) => {
    await site.found(ALL);
    await site.call([1], (client) => Promise.all(range(1, 600).map((n) => client.create(`/n${n}`))));
    for (const _ of ["first", "second"]) {
      site.start(4);
      expect(await site.serve([4])).toBe(true);
      await site.advance(RECORDED_MS);
      site.kill(4);
    }
    const paths = site.member(4).disk.paths();
    expect(paths).toContain(`${DATA_DIRECTORY}safety.committed`);
    expect(paths.filter((path) => path.includes("damaged"))).toEqual([]);
  }));
