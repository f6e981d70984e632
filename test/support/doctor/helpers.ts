import { mkdirSync, rmSync, type StatsFs } from "node:fs";
import { join } from "node:path";
import { afterAll } from "vitest";
import type { CheckText, Examination } from "../../../src/monitor/health/check.ts";
import { type HostMachine, THIS_MACHINE } from "../../../src/tools/doctor/machine.ts";
import { temporaryDirectory } from "../servers/test-server.ts";

/** Returns a function that creates new directories. All are removed after the tests of the calling file. */
export function directories(): () => string {
  const root = temporaryDirectory("doctor");
  afterAll(() => rmSync(root, { recursive: true, force: true }));
  let count = 0;
  return () => {
    const directory = join(root, `case-${count++}`);
    mkdirSync(directory, { mode: 0o700 });
    return directory;
  };
}

/** This machine with a large ext4 disk and without DNS, so that no verdict depends on where the tests run. */
export function machineWith(volume: Partial<StatsFs> = {}): HostMachine {
  const largeVolume = {
    type: 0xef53,
    bsize: 4096,
    frsize: 4096,
    blocks: 1e7,
    bfree: 5e6,
    bavail: 5e6,
    files: 1e6,
    ffree: 5e5,
  };
  return {
    ...THIS_MACHINE,
    volume: () => ({ ...largeVolume, ...volume }),
    addressesOf: async (host) =>
      host.endsWith(".invalid") ? [] : [host === "debian" ? "127.0.1.1" : "192.0.2.1"],
  };
}

/** The sorted ids of the findings, except those that the test environment causes. */
export function idsOf({ findings }: Examination, ...unavoidable: string[]): string[] {
  return findings
    .map(({ id }) => id)
    .filter((id) => !unavoidable.includes(id))
    .sort();
}

/** The title of a fault is the id of its check, followed by those of all other checks that must report it too. */
export function expectedBy(title: string): string[] {
  return title.split(" ").sort();
}

/** The checks that no test fault covers. */
export function untested(checks: readonly (readonly CheckText[])[], faults: object): string[] {
  const tested = Object.keys(faults).map((title) => title.split(" ")[0]);
  return checks
    .flat()
    .map(({ id }) => id)
    .filter((id) => !tested.includes(id));
}

/** An output that records what is written to both of its streams. */
export function keptOutput() {
  const add = (text: string): void => {
    output.text += text;
  };
  const output = { text: "", out: add, err: add };
  return output;
}
