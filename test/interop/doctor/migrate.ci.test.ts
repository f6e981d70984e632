import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import type { Examination } from "../../../src/monitor/health/check.ts";
import { examineServers, observeServers } from "../../../src/monitor/health/examine-servers.ts";
import { memberAt } from "../../../src/monitor/remote-member.ts";
import { RecordedWorkload } from "../../support/consistency/recorded-workload.ts";
import { EnsembleProcesses } from "../../support/ensemble/ensemble.ts";
import { verdict } from "../../support/ensemble/ensemble-verdict.ts";
import { freePort } from "../../support/free-port.ts";
import { IS_FULL_TIER } from "../../support/suites/tiers.ts";
import { REPOSITORY } from "../support/peers.ts";

/** These findings are accurate on a busy test machine with a temporary directory. */
const OF_THE_MACHINE =
  "data-in-tmp,data-in-memory,disk-nearly-full,server-disk-nearly-full,fsync-slow,writes-slow,reads-slow,server-behind";
const APACHE = ["apache-3.10", "apache-3.8", "apache-3.9"] as const;

let ensemble: EnsembleProcesses;
let workload: RecordedWorkload;
let admin: string;
let planDirectory: string;
let lastChild: ChildProcess;
/** Called before a start. If it returns false, the command fails instead. */
let beforeStart: () => boolean | Promise<boolean> = () => true;
/** For each stop, the number of other servers that were serving. */
const othersServing: number[] = [];

/** A stand-in for ssh and systemctl: the plan's commands call it to stop and start the real processes. */
const control = createServer(async (request, response) => {
  const [, verb, program = "", id] = request.url!.split("/");
  const member = ensemble.member(Number(id));
  if (verb === "stop") {
    const answers = ensemble.members
      .filter((other) => other !== member)
      .map((other) => other.sendCommand("srvr").catch(() => ""));
    othersServing.push((await Promise.all(answers)).filter((answer) => answer.includes("Mode: ")).length);
    if (member.kind.startsWith(program)) await member.stop();
  } else if (await beforeStart()) {
    member.become(program === "apache" ? APACHE[member.sid - 1]! : "menagerie");
    member.launch();
  } else response.statusCode = 500;
  response.end();
});

async function menagerie(...args: string[]): Promise<{ code: number | null; text: string }> {
  const child = (lastChild = spawn(process.execPath, [join(REPOSITORY, "dist/bin/menagerie.js"), ...args]));
  let text = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (piece) => (text += piece));
  const [code] = await once(child, "close");
  return { code, text };
}

const run = (...flags: string[]) =>
  menagerie("migrate", "run", planDirectory, "--settle", "0", "--timeout", "90", ...flags);
const kinds = () => ensemble.members.filter(({ isRunning }) => isRunning).map(({ kind }) => kind);

async function expectSilentDoctor(): Promise<void> {
  const targets = [
    [ensemble.connectString, "--admin", admin, "--seconds", "1"],
    [join(ensemble.member(1).directory, "zoo.cfg")],
    [ensemble.member(2).dataDir],
  ];
  const results = await Promise.all(
    targets.map((target) => menagerie("doctor", ...target, "--json", "--ignore", OF_THE_MACHINE)),
  );
  for (const [index, { code, text }] of results.entries()) {
    const { findings, gaps } = JSON.parse(text) as Examination;
    expect([findings, code]).toEqual([[], 0]);
    const others = gaps.filter((gap) => !/^(most settings|the membership) of/.test(gap));
    const isLiveApache = index === 0 && ensemble.member(1).kind !== "menagerie";
    expect(others).toEqual(isLiveApache ? [expect.stringMatching(/^the certificates, backups, disks/)] : []);
  }
}

beforeAll(async () => {
  await once(control.listen(0, "127.0.0.1"), "listening");
  const adminPort = await freePort();
  admin = `${adminPort},none,none`;
  // Server 1 rejects conf, as Apache does by default, and is queried through its AdminServer.
  const config = {
    "admin.enableServer": true,
    "admin.serverAddress": "127.0.0.1",
    "admin.serverPort": adminPort,
    "4lw.commands.whitelist": "srvr,mntr",
  };
  ensemble = await EnsembleProcesses.start({
    members: [{ kind: APACHE[0], config }, APACHE[1], APACHE[2]],
    config: { initLimit: 120, syncLimit: 60 },
  });
  planDirectory = join(ensemble.member(1).directory, "migration");
  workload = await RecordedWorkload.start({
    servers: ensemble.members.map(({ address }) => address),
    sessions: 3,
    depth: 2,
    pauseMs: 40,
    sessionTimeoutMs: 60_000,
  });
  await workload.acknowledged(100);
});

afterAll(async () => {
  lastChild?.kill("SIGKILL");
  control.close();
  await workload?.[Symbol.asyncDispose]();
  await ensemble?.dispose();
});

describe("an ensemble of Apache 3.8, 3.9 and 3.10 under writes", () => {
  // The doctor also judges the machine, so its cases do not gate a submission.
  if (IS_FULL_TIER) it("has no doctor findings in its responses or its files", expectSilentDoctor);

  it("has every metric that a check reads, except those of Menagerie's own features", async () => {
    const members = ensemble.members.map(({ port }) =>
      memberAt({ host: "127.0.0.1", port, adminUrl: undefined }, {}),
    );
    const servers = await observeServers(members, async () => 1);
    const isReported = new Map<string, boolean>();
    const get = (numbers: Record<string, number>, name: string) => {
      isReported.set(name, (isReported.get(name) ?? true) && name in numbers);
      return numbers[name];
    };
    examineServers(servers.map((server) => ({ ...server, numbers: new Proxy(server.numbers, { get }) })));
    expect(isReported.size).toBeGreaterThan(20);
    const own = [
      "abandoned_handshake",
      "backup_failures",
      "backup_missed_intervals",
      "backup_newest_series",
      "backup_recent_holes",
      "client_limit_delays",
      "container_backlog",
      "idle_processors",
      "io_threads",
      "lowered_request_limit",
      "memory_shortage",
      "recent_connection_wait_ms",
      "rule_count",
      "rule_damaged_count",
      "set_aside_doubtful",
      "tree_memory_bytes",
      "tree_memory_limit_bytes",
    ];
    expect([...isReported.keys()].filter((name) => !isReported.get(name)).sort()).toEqual(own);
  });

  it("gets a plan with the leader last", async () => {
    const { port } = control.address() as AddressInfo;
    const flags = ["stop-apache", "start-menagerie", "stop-menagerie", "start-apache"].flatMap((name) => [
      `--${name}`,
      `'${process.execPath}' -e 'http.get("http://127.0.0.1:${port}/${name.replace("-", "/")}/{id}", (r) => process.exit(r.statusCode === 200 ? 0 : 1))'`,
    ]);
    const file = join(ensemble.member(2).directory, "zoo.cfg");
    expect(
      await menagerie(
        "migrate",
        "plan",
        ensemble.connectString,
        "--admin",
        admin,
        "--config",
        file,
        "--out",
        planDirectory,
        ...flags,
      ),
    ).toEqual({
      code: 0,
      text: expect.stringContaining(`Step 3: server ${(await ensemble.leader()).sid} (leader)`),
    });
  });

  it("keeps two servers when a start fails, and gets rollback instructions", async () => {
    beforeStart = () => false;
    expect(await run()).toEqual({
      code: 1,
      text: expect.stringMatching(/Stopped\. The command startMenagerie.*--back/s),
    });
    expect(kinds()).toHaveLength(2);
    await workload.acknowledged(50);
  });

  it("allows one run at a time, and is migrated after that run is killed", async () => {
    let second: unknown;
    beforeStart = async () => {
      const first = lastChild;
      second = await run();
      return first.kill("SIGKILL");
    };
    expect((await run()).code).toBeNull();
    expect(second).toEqual({ code: 3, text: expect.stringContaining("Another run") });
    beforeStart = () => true;
    expect(await run()).toEqual({
      code: 0,
      text: expect.stringMatching(/^Resuming.*3 of 3 servers run Menagerie/s),
    });
    expect(kinds()).toEqual(["menagerie", "menagerie", "menagerie"]);
    await workload.acknowledged(50);
  });

  if (IS_FULL_TIER) it("has no doctor findings as Menagerie", expectSilentDoctor);

  it("rolls back without losing a write or a session", async () => {
    expect(await run("--back")).toEqual({
      code: 0,
      text: expect.stringContaining("3 of 3 servers run Apache"),
    });
    expect(kinds()).toEqual(APACHE);
    await workload.acknowledged(50);
    expect(new Set(othersServing)).toEqual(new Set([2]));
    expect(workload.expired).toEqual([]);
    expect((await verdict(ensemble, workload)).slice(0, 20)).toEqual([]);
  });
});
