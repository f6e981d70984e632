import { rmSync } from "node:fs";
import { join } from "node:path";
import { type FeatureCheck, jsonLines, repeat, type Site } from "./feature-check.ts";

const PATH = "/counter";
/** The points before, during and after an event that are restored. */
const POINTS = 6;

interface Point {
  readonly value: string;
  readonly zxid: number;
  readonly timeMs: number;
}

/** After each event the operator takes a backup, as the guide says, and every earlier point must be restorable. */
export async function checkBackups({ apps: [app], installation, signal }: Site): Promise<FeatureCheck> {
  const { backups, directory, setup } = installation;
  let points: Point[] = [];
  let count = 0;
  const write = async (): Promise<void> => {
    const value = String(++count);
    const { mzxid, mtime } = await app.set(PATH, value);
    points.push({ value, zxid: mzxid, timeMs: Number(mtime) });
  };
  const restore = async ({ value, zxid, timeMs }: Point, isByTime: boolean): Promise<string[]> => {
    const at = isByTime ? new Date(timeMs).toISOString() : `0x${zxid.toString(16)}`;
    const target = join(directory, "restored");
    try {
      await setup.asAdmin("restore", backups, "--at", at, "--data-dir", target);
      const restored = (await setup.asAdmin("get", PATH, "--data-dir", target)).trim();
      return restored === value ? [] : [`restore --at ${at} gives ${restored} instead of ${value}`];
    } catch (error) {
      return [`restore --at ${at} fails: ${(error as { stderr: string }).stderr.trim()}`];
    } finally {
      rmSync(target, { recursive: true, force: true });
    }
  };
  await app.create(PATH);
  await setup.asAdmin("backup", backups);
  repeat(signal, 100, write);
  return {
    async before() {
      points = points.slice(-1);
    },
    async after() {
      const own = [...points];
      await app.sync();
      await setup.asAdmin("backup", backups);
      const findings: string[] = [];
      for (let at = 0; at < POINTS; at++)
        findings.push(...(await restore(own[Math.floor((at * own.length) / POINTS)]!, at % 2 === 0)));
      const parts = jsonLines<object>(await setup.asAdmin("backup", "list", backups, "--json"));
      if (parts.some((part) => "holeBefore" in part)) findings.push("the backups have a hole");
      if (parts.some((part) => "branch" in part)) findings.push("the backups have several branches");
      return findings;
    },
  };
}
