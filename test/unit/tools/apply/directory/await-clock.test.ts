import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { proxyUnit, serverUnit } from "../../../../../src/tools/apply/directory/systemd-units.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";

/** Runs the unit's wait on a host whose `sleep` only advances the uptime, and returns the uptime at its end. */
function startsAt(uptime: number, synchronisedAt: number): number {
  const directory = directoryWith({ uptime: `${uptime}.25 1.00\n` });
  const now = `$(cut -d. -f1 ${directory}/uptime)`;
  const programs = {
    sleep: `echo "$((${now} + $1)).25 1.00" >${directory}/next && mv ${directory}/next ${directory}/uptime`,
    systemctl: `if [ ${now} -lt ${synchronisedAt} ]; then echo "57 time-sync.target start waiting"; fi`,
  };
  for (const [name, text] of Object.entries(programs))
    writeFileSync(join(directory, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  const [, line] = /^ExecStartPre=-\/bin\/sh -c '(.*)'$/m.exec(serverUnit())!;
  const script = line!.replaceAll("$$", () => "$").replace("/proc", directory);
  execFileSync("sh", ["-c", script], { env: { PATH: `${directory}:${process.env.PATH}` } });
  return Number.parseInt(readFileSync(join(directory, "uptime"), "utf8"), 10);
}

test.each([
  ["the clock is synchronised already", 10, 0, 10],
  ["the clock is synchronised soon", 10, 14, 14],
  ["no time server answers", 295, 1e9, 300],
  ["none has answered since a boot long ago", 5000, 1e9, 5000],
])("the start of a server if %s", (_, uptime, synchronisedAt, expected) => {
  expect(startsAt(uptime, synchronisedAt)).toBe(expected);
});

test("no unit is ordered after the clock, for which systemd sets no time limit", () => {
  expect(serverUnit() + proxyUnit()).not.toMatch(/^After=.*time-sync/m);
});
