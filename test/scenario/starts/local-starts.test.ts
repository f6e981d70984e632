// Each start on this machine, and then the tour with what the start has printed. test/kubernetes has the containers.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { directoryWith } from "../../support/cli/directories.ts";
import { freeBasePort, freePort } from "../../support/free-port.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { REPOSITORY } from "../../support/repository/root.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import {
  expectClosedToOtherPages,
  localSeat,
  type Seat,
  succeeds,
  takeTour,
  typed,
} from "../../support/tour.ts";

/** Starts a command that serves until Ctrl-C. Its ports are not the default ones, which zkCli must be told too. */
async function serving(line: string, ready: RegExp): Promise<Seat> {
  const directory = directoryWith();
  const { command, options } = localSeat(directory);
  const program = new RunningProgram(command(`exec ${line}`), { ...options, detached: true });
  onTestFinished(async () => void (await program.end("SIGINT")));
  await program.prints(ready);
  const [variable] = await program.prints(/MENAGERIE_SERVER=\S+/);
  const [dashboard] = await program.prints(/http:\/\/[\d.:]+/);
  return { ...localSeat(directory, `export ${variable} MENAGERIE_ZKCLI=true`), dashboard };
}

test("npm start", async () => {
  const { scripts } = JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8"));
  const start = `menagerie ${/server --quickstart.*/.exec(scripts.start)![0]}`;
  const seat = await serving(`${start} --port ${await freePort()} --admin-port 0`, /^Ready/m);
  expect(await takeTour({ ...seat, isStandalone: true })).toEqual([]);
  await expectClosedToOtherPages(seat);
});

test("menagerie ensemble 3", async () => {
  const port = await freeBasePort([0, 707, 1007, 1707].flatMap((offset) => [offset, offset + 1, offset + 2]));
  const seat = await serving(`menagerie ensemble 3 --base-port ${port}`, /(: (leader|follower).*){3}/s);
  expect(await takeTour(seat)).toEqual([]);
});

test.each(inFullTier("menagerie init"))("%s on one machine, and a later change of a setting", async () => {
  const directory = directoryWith();
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
  const port = await freeBasePort([0, 1, 2, 3, 4]);
  const shell = localSeat(directory);
  const ports = [0, 1, 2, 3, 4].map((offset) => port + offset);
  const printed = await succeeds(shell, `menagerie init ${hosts.join(" ")} --ports ${ports}`);
  const [start, load, check] = printed.match(/(?<=^ {2})\S.*/gm)!;
  try {
    await succeeds(shell, `${start} --yes --settle 0`);
    const guide = readFileSync(join(REPOSITORY, "docs/guides/install.md"), "utf8");
    const seat = {
      ...localSeat(directory, load),
      dashboard: /^Dashboard: (.*)\/$/m.exec(printed)![1]!,
      curlOptions: /--cacert \S+ --cert \S+/.exec(guide)![0],
      signIn: { scheme: "certificate" },
    };
    await succeeds(seat, check!);
    expect(await takeTour(seat)).toEqual([]);

    const [, file, apply] = /edit (\S+) and run (.*)\./.exec(printed)!;
    const settings = readFileSync(file!, "utf8");
    writeFileSync(file!, `${settings}maxClientCnxn=200\n`);
    expect((await typed(seat, `${apply} --dry-run`)).output).toContain(
      `${file} line ${settings.split("\n").length}: maxClientCnxn is not an option`,
    );
    writeFileSync(file!, `${settings}forceSync=no\n`);
    const output = await succeeds(seat, `${apply} --yes --settle 0`);
    expect(output).toContain("forceSync=no lets a power failure lose");
    expect(output).toContain("3 of 3");
  } finally {
    await succeeds(
      shell,
      `for host in ${hosts.join(" ")}; do zkServer --config ensemble/$host stop & done; wait`,
    );
  }
});
