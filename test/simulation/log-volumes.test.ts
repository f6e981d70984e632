// Members whose logs go back in time or vanish, while their other files stay (docs/internals/repair.md#a-missing-log).
import { describe, expect, it } from "vitest";
import { DATA_DIRECTORY } from "../../sim/observe/durable-view.ts";
import { createPrng } from "../../src/base/prng.ts";
import { LOG_MARK } from "../../src/storage/directory/log-mark.ts";
import { range } from "../support/data/storage.ts";
import { ALL, type Files, RECORDED_MS, Site } from "./site.ts";

const SEPARATE = { settings: ["dataLogDir=/logs"] };
const SECTOR_BYTES = 512;

async function writeRecorded(site: Site, sid: number, path: string): Promise<void> {
  await site.write([sid], path);
  await site.advance(RECORDED_MS);
}

async function restart(site: Site, sid: number, whileStopped?: () => unknown): Promise<void> {
  site.kill(sid);
  whileStopped?.();
  site.start(sid);
  expect(await site.serve([sid])).toBe(true);
}

/** Copies one log after each write, so that the last of `order` has the longest. That log has `/w<id>` of every id. */
async function copyLogs(site: Site, order: readonly number[] = ALL): Promise<Map<number, Files>> {
  await site.found(order);
  const copies = new Map<number, Files>();
  for (const sid of order) {
    await writeRecorded(site, sid, `/w${sid}`);
    copies.set(sid, site.logs(sid));
  }
  return copies;
}

function restore(site: Site, copies: ReadonlyMap<number, Files>): void {
  site.kill(...copies.keys());
  for (const [sid, logs] of copies) site.swapLogs(sid, logs);
}

/** Servers 2 and 3 acknowledge `/last` without server 1, and stop. */
async function writeWithoutFirst(site: Site): Promise<void> {
  site.kill(1);
  expect(await site.serve([2, 3])).toBe(true);
  await writeRecorded(site, 2, "/last");
  site.kill(2, 3);
}

async function expectWaitForThird(site: Site, path: string): Promise<void> {
  site.start(1, 2);
  expect(await site.outcome([1, 2], path)).toBe("stalls");
  site.start(3);
  expect(await site.outcome(ALL, path)).toBe("serves");
}

describe("after a restore from volume snapshots", () => {
  it.each(["all logs", "all logs but one"])("the longest log is served if %s are older", (which) =>
    Site.run(SEPARATE, async (site) => {
      const copies = await copyLogs(site);
      if (which === "all logs") await writeRecorded(site, 3, "/later");
      restore(site, copies);
      site.start(...ALL);
      expect(await site.outcome(ALL, "/w3")).toBe("serves");
      await writeRecorded(site, 1, "/afterwards");
      site.kill(...ALL);
      site.start(1, 2);
      expect(await site.outcome([1, 2], "/afterwards")).toBe("serves");
    }),
  );

  it("the members wait for the longest log", () =>
    Site.run(SEPARATE, async (site) => {
      const copies = await copyLogs(site);
      await writeRecorded(site, 3, "/later");
      restore(site, copies);
      await expectWaitForThird(site, "/w3");
    }));

  it.each([3, 5].flatMap((voters) => range(1, 5).map((seed) => ({ voters, seed }))))(
    "the longest log is served in any order of copies and starts (%j)",
    ({ voters, seed }) =>
      Site.run({ ...SEPARATE, voters, seed }, async (site) => {
        const rng = createPrng(seed);
        const shuffled = (): number[] => {
          const left = range(1, voters);
          return range(1, voters).map(() => left.splice(rng.below(left.length), 1)[0]!);
        };
        const order = shuffled();
        const copies = await copyLogs(site, order);
        await writeRecorded(site, 1, "/later");
        restore(site, copies);
        const newest = `/w${order.at(-1)}`;
        for (const sid of shuffled()) {
          site.start(sid);
          expect(await site.cluster.advanceUntil(rng.below(4000), () => site.lacks(newest))).toBe(false);
        }
        expect(await site.outcome(order, newest)).toBe("serves");
      }),
  );

  it("a log file that began between the two copies counts as lost", () =>
    Site.run(SEPARATE, async (site) => {
      const copies = await copyLogs(site);
      await restart(site, 3);
      await writeRecorded(site, 3, "/later");
      restore(site, copies);
      site.start(...ALL);
      expect(await site.outcome(ALL, "/w3")).toBe("stalls");
    }));

  it.each([
    { voters: 1, settings: SEPARATE.settings },
    { voters: 3, settings: [...SEPARATE.settings, "forceSync=no"] },
  ])("a bare quorum serves its older logs at once (%j)", (options) =>
    Site.run(options, async (site) => {
      const copies = await copyLogs(site, range(1, options.voters));
      await writeRecorded(site, 1, "/later");
      restore(site, copies);
      const quorum = range(1, (options.voters + 1) / 2);
      site.start(...quorum);
      expect(await site.outcome(quorum, "/w1")).toBe("serves");
    }),
  );
});

describe("if the header of every member's only log file is torn", () => {
  it.each([
    ["in a dataLogDir", SEPARATE],
    ["beside the snapshots", {}],
  ])("the ensemble serves again, with the logs %s", (_, options) =>
    Site.run(options, async (site) => {
      await site.found(ALL);
      await site.call(ALL, (client) => client.create("/torn", { data: "x".repeat(2000) }));
      await site.advance(RECORDED_MS);
      site.kill(...ALL);
      for (const sid of ALL) {
        const logs = site.logs(sid).map(([path, bytes]) => [path, Buffer.from(bytes)] as const);
        expect(logs).toHaveLength(1);
        logs[0]![1].fill(0, 0, SECTOR_BYTES);
        site.swapLogs(sid, logs);
      }
      site.start(...ALL);
      expect(await site.serve(ALL)).toBe(true);
    }),
  );
});

describe("one member with an older log", () => {
  it("is repaired if the others run", () =>
    Site.run(SEPARATE, async (site) => {
      await site.found(ALL);
      const older = site.logs(2);
      await writeRecorded(site, 3, "/last");
      await restart(site, 2, () => site.swapLogs(2, older));
      expect(await site.outcome(ALL, "/last")).toBe("serves");
      expect(site.member(2).disk.paths().join()).toContain("/damaged.");
    }));

  it.each(["intact", "damaged too"])("waits for the other holder of a write, if its log is %s", (state) =>
    Site.run(SEPARATE, async (site) => {
      await site.found(ALL);
      const older = site.logs(2).map(([path, bytes]) => [path, Buffer.from(bytes)] as const);
      // Server 1 can fill this hole, which must not end the repair.
      if (state !== "intact") older[0]![1].write("ROT", older[0]![1].indexOf("/data"));
      await writeWithoutFirst(site);
      site.swapLogs(2, older);
      await expectWaitForThird(site, "/last");
    }),
  );

  it("waits for the other holder of a write, although the header of its only log file is torn", () =>
    Site.run(SEPARATE, async (site) => {
      await site.found([2, 3, 1]);
      site.kill(1);
      expect(await site.serve([2, 3])).toBe(true);
      await site.call([2], (client) => client.create("/torn", { data: "x".repeat(2000) }));
      const older = site.logs(2).map(([path, bytes]) => [path, Buffer.from(bytes)] as const);
      expect(older).toHaveLength(1);
      older[0]![1].fill(0, 0, SECTOR_BYTES);
      await writeRecorded(site, 2, "/last");
      site.kill(2, 3);
      site.swapLogs(2, older);
      await expectWaitForThird(site, "/last");
    }));

  it("waits for the other holder of a write, although its log ends in a torn write", () =>
    Site.run(SEPARATE, async (site) => {
      await site.found(ALL);
      site.kill(1);
      expect(await site.serve([2, 3])).toBe(true);
      await site.call([2], (client) => client.create("/torn", { data: "x".repeat(2000) }));
      const older = site.logs(2).map(([path, bytes]) => [path, Buffer.from(bytes)] as const);
      const [, log] = older.find(([, bytes]) => bytes.includes("/torn"))!;
      const sector = Math.ceil(log.indexOf("xxxx") / SECTOR_BYTES) * SECTOR_BYTES;
      log.fill(0, sector, sector + SECTOR_BYTES);
      await writeRecorded(site, 2, "/last");
      site.kill(2, 3);
      site.swapLogs(2, older);
      await expectWaitForThird(site, "/last");
    }));
});

describe("a member without its newest log file", () => {
  it.each([
    { settings: [], hasHole: false },
    { settings: [], hasHole: true },
    { settings: ["forceSync=no"], hasHole: false },
    { ...SEPARATE, hasHole: false },
  ])("waits for the other holder of a write (%j)", ({ settings, hasHole }) =>
    Site.run({ settings }, async (site) => {
      await site.found(ALL);
      const older = site.logs(2).map(([path, bytes]) => [path, Buffer.from(bytes)] as const);
      if (hasHole) older[0]![1].write("ROT", older[0]![1].indexOf("/data"));
      await restart(site, 2);
      await writeWithoutFirst(site);
      site.swapLogs(2, older);
      await expectWaitForThird(site, "/last");
    }),
  );

  it("does not count for a leader even if its commit record shows no loss", () =>
    Site.run({}, async (site) => {
      await site.found(ALL);
      await site.advance(RECORDED_MS);
      const older = site.logs(2);
      const record = site.member(2).disk.get(`${DATA_DIRECTORY}safety.committed`)!.slice();
      await restart(site, 2);
      await writeWithoutFirst(site);
      site.swapLogs(2, older);
      site.member(2).disk.put(`${DATA_DIRECTORY}safety.committed`, record);
      await expectWaitForThird(site, "/last");
    }));

  it("does not serve with another such member, as after two late mounts", () =>
    Site.run(SEPARATE, async (site) => {
      await site.found(ALL);
      const volumes = new Map([2, 3].map((sid) => [sid, site.logs(sid)]));
      for (const sid of volumes.keys()) {
        await restart(site, sid, () => site.swapLogs(sid));
        await writeRecorded(site, sid, `/via${sid}`);
      }
      await writeWithoutFirst(site);
      restore(site, volumes);
      site.start(...ALL);
      expect(await site.outcome(ALL, "/last")).toBe("stalls");
    }));

  it("does not resume without any log, although an earlier release has left no mark", () =>
    Site.run(SEPARATE, async (site) => {
      await site.loseDisks([], [], RECORDED_MS);
      for (const sid of ALL) {
        site.swapLogs(sid);
        site.member(sid).disk.delete(DATA_DIRECTORY + LOG_MARK);
      }
      site.start(...ALL);
      expect(await site.outcome(ALL)).toBe("stalls");
    }));
});
