// The tour of the quickstart, taken from that page. The test of each way to start runs it from where its user sits.
import type { SpawnOptionsWithoutStdio } from "node:child_process";
import { mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import { TOKEN_HEADER } from "../../src/dashboard/shared/api.ts";
import { stepsOf, withoutComment } from "../docs/commands/page-steps.ts";
import { RunningProgram } from "./processes/running-program.ts";
import { REPOSITORY } from "./repository/root.ts";
import { OF_THE_MACHINE } from "./servers/machine-checks.ts";

export const QUICKSTART: string = readFileSync(
  join(REPOSITORY, "docs/getting-started/quickstart.md"),
  "utf8",
);
const DASHBOARD = "http://localhost:8080";

/** A user's shell, and what the start has told that user. */
export interface Seat {
  /** The program that runs a line of the shell. */
  command(line: string): string[];
  readonly options: SpawnOptionsWithoutStdio;
  /** The origin of the dashboard, if it is not that of the quickstart. */
  readonly dashboard?: string;
  /** What the start's page tells its reader to give `curl`. */
  readonly curlOptions?: string;
  /** What the dashboard's sign-in form sends. Default: edit without a password. */
  readonly signIn?: object;
  /** Whether only one member can be reached. */
  readonly isTunnel?: boolean;
  readonly isStandalone?: boolean;
}

/** A shell in `directory` with the package's commands in its PATH, which has run `setup`. */
export function localSeat(directory: string, setup = ":"): Seat {
  const bin = join(directory, "installed");
  if (mkdirSync(bin, { recursive: true }) !== undefined) {
    const { bin: programs } = JSON.parse(readFileSync(join(REPOSITORY, "package.json"), "utf8"));
    for (const [name, path] of Object.entries<string>(programs))
      symlinkSync(join(REPOSITORY, path), join(bin, name));
  }
  const env = { HOME: directory, PATH: `${bin}:${dirname(process.execPath)}:${process.env.PATH}` };
  return { command: (line) => ["bash", "-c", `${setup}\n${line}`], options: { cwd: directory, env } };
}

/** Runs a line in the seat's shell. `output` has both streams. */
export async function typed(seat: Seat, line: string): Promise<{ code: number | string; output: string }> {
  const program = new RunningProgram(seat.command(line), seat.options);
  program.child.stdin.end();
  return { code: await program.exited, output: program.output };
}

/** Like {@link typed}, for a line that must succeed. */
export async function succeeds(seat: Seat, line: string): Promise<string> {
  const { code, output } = await typed(seat, line);
  expect(code, `${line}\n${output}`).toBe(0);
  return output;
}

/** Runs every step, and checks its effect. Resolves with the commands that a step has advised, which it has followed. */
export async function takeTour(seat: Seat): Promise<string[]> {
  const section = /^## Take the tour$.*?^## /ms.exec(QUICKSTART)![0];
  const lines = stepsOf(section).flatMap((step) =>
    step.kind === "command" ? withoutComment(step.command) : [],
  );
  const next = (start: string): string => {
    expect(lines[0]).toContain(start);
    return lines.shift()!;
  };
  const expectValue = async (value: string) =>
    expect(await succeeds(seat, "menagerie get --linearizable /tour")).toBe(`${value}\n`);

  // A busy machine causes findings of its own.
  const checks = [next("status"), `${next("doctor")} --ignore ${OF_THE_MACHINE}`];
  if (seat.isStandalone)
    expect((await typed(seat, next("member list"))).output).toContain(`\`${checks[0]}\``);
  else checks.push(next("member list"));
  for (const line of checks) {
    const output = await succeeds(seat, line);
    expect(output).not.toMatch(/degraded|unreachable|does not answer|ERROR/);
    if (seat.isTunnel) expect(output).toMatch(/(be reached|reachable) from here/);
    else expect(output).not.toMatch(/Not examined|Not checked|from here/);
  }

  await succeeds(seat, next("zkCli"));
  await expectValue("one");
  const { stat } = JSON.parse(await succeeds(seat, curlLine(seat, next("curl"))));
  await expectValue("two");
  const { token } = await callDashboard(seat, "signIn", seat.signIn ?? { scheme: "none" });
  const edit = { path: "/tour", czxid: stat.czxid, version: stat.version, data: btoa("three") };
  await callDashboard(seat, "set", edit, token);
  await expectValue("three");

  await expectEnforcedQuota(seat);

  await succeeds(seat, next("backup"));
  await succeeds(seat, next("delete"));
  await succeeds(seat, next("undo"));
  await expectValue("three");
  await succeeds(seat, next("set"));
  const advised = await followingAdvice(seat, next("restore"));
  await expectValue("three");

  const transfer = await typed(seat, next("leader transfer"));
  // The tour of that ensemble has the transfer.
  expect(transfer.output).toMatch(seat.isStandalone ? /standalone.*`menagerie ensemble 3`/ : /^Done/);
  expect(lines).toEqual([]);
  return advised;
}

/** This is no step of the tour, but it must hold after every way to start. */
async function expectEnforcedQuota(seat: Seat): Promise<void> {
  await succeeds(seat, "zkCli setquota -N 1 /tour");
  const { code, output } = await typed(seat, "menagerie create /tour/more --json");
  expect([code, output]).toEqual([1, expect.stringContaining("QUOTAEXCEEDED")]);
  await succeeds(seat, "zkCli delquota /tour");
}

async function followingAdvice(seat: Seat, line: string): Promise<string[]> {
  const { code, output } = await typed(seat, line);
  if (code === 0) return [];
  const advice = /run `(.*?)` first/.exec(output)?.[1];
  expect(advice, output).toBeDefined();
  await succeeds(seat, advice!);
  await succeeds(seat, line);
  return [advice!];
}

/** Sends the writes that a browser would send for a page of another site, also under a name that was rebound. */
export async function expectClosedToOtherPages(seat: Seat): Promise<void> {
  const requests = [
    `-X PUT ${DASHBOARD}/v1/znodes/foreign -d x`,
    `${DASHBOARD}/api/signIn -H '${TOKEN_HEADER}: -' -H 'content-type: application/json' -d '{"scheme":"none"}'`,
    `${DASHBOARD}/commands/transfer_leadership -H 'authorization: ip' -d '{}'`,
  ];
  for (const headers of ["-H 'origin: http://site.test'", "-H 'host: site.test'"])
    for (const request of requests) {
      const line = curlLine(seat, `curl ${headers} ${request}`);
      expect(await succeeds(seat, line), line).toMatch(
        /"(FOREIGN|HOST|UNPROVEN)"|Auth info is missing|world:anyone is not enough/,
      );
    }
}

function curlLine({ dashboard = DASHBOARD, curlOptions = "" }: Seat, line: string): string {
  return `${line.replace(DASHBOARD, dashboard)} --silent --show-error --noproxy '*' ${curlOptions}`;
}

/** Makes the call of the dashboard's page. */
async function callDashboard(
  seat: Seat,
  name: string,
  body: object,
  token = "-",
): Promise<{ token: string }> {
  const headers = `-H '${TOKEN_HEADER}: ${token}' -H 'content-type: application/json' -H 'sec-fetch-site: same-origin'`;
  const line = `curl ${DASHBOARD}/api/${name} ${headers} -d '${JSON.stringify(body)}'`;
  const { value, error } = JSON.parse(await succeeds(seat, curlLine(seat, line)));
  expect(error).toBeUndefined();
  return value;
}
