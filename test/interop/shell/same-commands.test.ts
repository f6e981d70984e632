import { execFile } from "node:child_process";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { ADVICE } from "../../support/clients/zk-cli-transcript.ts";
import { ClientTestServer } from "../../support/servers/client-server.ts";
import { startServerProcess } from "../../support/servers/server-process.ts";
import { inFullTier } from "../../support/suites/tiers.ts";
import { CLI_SCRIPTS } from "../clients/zk-cli-scripts.ts";
import { REPOSITORY } from "../support/peers.ts";
import { COMMON_CONFIG } from "../support/suite.ts";
import {
  type CliResult,
  type CliStep,
  maskCli,
  type OneShot,
  ZkCli,
  zkCliScript,
} from "../support/zk-cli.ts";

/**
 * Types the same lines into Apache's zkCli 3.8 and our shell, each on its own fresh server, and compares the output.
 */
const OURS = [process.execPath, join(REPOSITORY, "dist/bin/zk-cli.cjs")];
const CONFIG = { ...COMMON_CONFIG, enforceQuota: true };

interface Server {
  readonly address: string;
  dispose(): Promise<void>;
}

const SERVERS: Readonly<Record<string, () => Promise<Server>>> = {
  "Apache ZooKeeper 3.8": () => startServerProcess("apache-3.8", { config: CONFIG }),
  Menagerie: () =>
    new ClientTestServer(
      Object.fromEntries(Object.entries(CONFIG).map(([key, value]) => [key, String(value)])),
    ).start(),
};

const HASH = `${"A".repeat(27)}=`;

/** Replacements for some input lines. */
const REPLACED: Readonly<Record<string, string>> = {
  // Differs on purpose: test/golden/shell-differences.ts.
  "delete /d/k 9": "delete /d/k",
  "create /acl5 x world:anyone:rz": "create /acl5 x world:anyone:r",
  "create /acl2 x digest:u:h:cdrwa": `create /acl2 x digest:u:${HASH}:cdrwa`,
  "create /theirs x digest:someone:hash:cdrwa,world:anyone:r": `create /theirs x digest:someone:${HASH}:cdrwa,world:anyone:r`,
  // Apache's shell prints from another thread, which may be late: after the `printwatches on` that follows.
  "set /a/b silent": "set /a silent",
};

/** The lines that create or remove a quota when they are first typed. Our shell needs one txn for that, Apache's two. */
const QUOTA_CHANGES: readonly CliStep[] = ["setquota -n 2 /z", "setquota -n 5 /y/k", "delquota /z"];

async function runOn(
  server: Server,
  steps: readonly CliStep[],
  command?: readonly string[],
): Promise<CliResult[]> {
  const cli = await ZkCli.start(server.address, [], command);
  try {
    const answers: CliResult[] = [];
    const quotaChanges = new Set(command === OURS ? QUOTA_CHANGES : []);
    for (const step of steps) {
      // A rejected write takes the other zxid, so that later Stats can be compared.
      if (quotaChanges.delete(step)) await cli.type("delete /nope");
      const replaced = typeof step === "string" ? (REPLACED[step] ?? step) : step;
      answers.push(comparable(await cli.type(replaced)));
      // Our shell marks the start and the end for `undo`. Two rejected writes take the same zxids in Apache's.
      if (command === undefined && answers.at(-1)!.line.startsWith("setAcl -R"))
        for (const _ of ["start", "end"]) await cli.type("delete /nope");
    }
    expect(await cli.quit()).toBe(0);
    return answers;
  } finally {
    cli.kill();
  }
}

function withoutAdvice(printed: readonly string[]): string[] {
  return printed.filter((line) => !ADVICE.test(line));
}

/** The two streams interleave in any order, and 3.8 does not print an event's zxid. */
function comparable({ line, printed, events }: CliResult): CliResult {
  return {
    line,
    printed: withoutAdvice(printed)
      .map((text) => text.replace(/^(ZooKeeper CLI version:).*/, "$1 VERSION"))
      .sort(),
    events: events.map((event) => event.replace(/ zxid: -?\d+$/, "")),
  };
}

describe.each([...inFullTier("Apache ZooKeeper 3.8"), "Menagerie"])("on %s", (kind) => {
  test.each(CLI_SCRIPTS)("%s", async (_name, steps) => {
    const servers = await Promise.all([SERVERS[kind]!(), SERVERS[kind]!()]);
    try {
      const [theirs, ours] = await Promise.all([runOn(servers[0]!, steps), runOn(servers[1]!, steps, OURS)]);
      expect(ours).toEqual(theirs);
      expect(ours.flatMap(({ printed }) => printed).length).toBeGreaterThan(steps.length / 2);
    } finally {
      await Promise.all(servers.map((server) => server.dispose()));
    }
  });
});

describe("one command at a time, like Apache's zkCli.sh", () => {
  let servers: Server[] = [];

  beforeAll(async () => {
    const make = SERVERS["Apache ZooKeeper 3.8"]!;
    servers = await Promise.all([make(), make()]);
  });

  afterAll(async () => {
    await Promise.all(servers.map((server) => server.dispose()));
  });

  test.each([
    ["create -s /one-", "data"],
    ["create /two", "2"],
    ["create /two", "2"],
    ["get -s /two"],
    ["get /two", "watch"],
    ["set -v 0 /two three"],
    ["set -v 0 /two four"],
    ["ls -R /"],
    ["ls"],
    ["ls /none"],
    ["delete /none"],
    ["stat /zookeeper/config"],
    ["deleteall /two"],
    ["setquota -n"],
    ["getAcl /"],
  ])("%s", async (...typed) => {
    const args = typed.flatMap((part) => part.split(" "));
    const [theirs, ours] = await Promise.all([
      zkCliScript(servers[0]!.address, args),
      oneShot(servers[1]!.address, args),
    ]);
    expect(withoutZxids(ours)).toEqual(withoutZxids(theirs));
  });
});

/** Our shell closes its session, which is a txn. Apache's lets it expire. */
function withoutZxids({ printed, exitCode }: OneShot): OneShot {
  return {
    printed: withoutAdvice(printed)
      .map((line) => line.replace(/^(.Zxid) = .*/, "$1 = ZXID"))
      .sort(),
    exitCode,
  };
}

function oneShot(address: string, args: readonly string[]): Promise<OneShot> {
  return new Promise((resolve, reject) => {
    const shellArgs = [
      "-c",
      'exec "$@" 2>&1',
      "sh",
      join(REPOSITORY, "bin/zkCli.sh"),
      "-server",
      address,
      ...args,
    ];
    execFile("sh", shellArgs, { timeout: 30_000 }, (error, stdout) => {
      if (error !== null && typeof error.code !== "number") return reject(error);
      const isNoise = /^(WATCHER::|WatchedEvent .*type:None|$)/;
      const printed = stdout
        .split("\n")
        .map(maskCli)
        .filter((line) => !isNoise.test(line));
      resolve({ printed, exitCode: Number(error?.code ?? 0) });
    });
  });
}
