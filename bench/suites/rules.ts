import { execFileSync } from "node:child_process";
import { digestId } from "../../src/core/auth/digest-scheme.ts";
import { type MultiOp, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { AuthPacket, CreateRequest } from "../../src/protocol/records/proto.ts";
import { RULES_PATH, RULES_REPORT_PATH, type RulesReport } from "../../src/protocol/rules.ts";
import { median } from "../../test/support/figures/statistics.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Load } from "../load/jobs.ts";
import { SetupClient } from "../load/setup-client.ts";
import { encodeFrame } from "../load/templates.ts";
import { LoadProcess } from "../load-process.ts";
import { canPin } from "../machine.ts";
import type { SubjectName } from "../options.ts";
import { inTurns } from "../rounds.ts";
import type { Cluster } from "../servers/cluster.ts";
import { cost, type Measured, type Workload } from "../workloads.ts";
import { steadyLoads } from "./loads.ts";

const INTERVAL_MS = 300;
const RULES = 100;
/** This rule of each set applies to the load, unless it is a block. */
const OWN = 44;
const MANY = 999_999_999;
const LOGIN = "super:bench";
const CREATOR_ACL = [{ perms: 31, id: { scheme: "auth", id: "" } }];
const SHAPE = {
  servers: 1,
  settings: { snapCount: 100_000_000, "DigestAuthenticationProvider.superDigest": digestId(LOGIN, "sha1") },
};

/** All paths are as long as the load's, so that no rule can be ruled out by its length. */
const subtreeOf = (at: number): string => (at === OWN ? "/bench" : `/app${String(at).padStart(2, "0")}`);
const addressOf = (at: number): string => (at === OWN ? "127.0.0.1" : `10.0.0.${at}`);
const restriction = (at: number): string => `subtree ${subtreeOf(at)} read=ip:${addressOf(at)}`;
const block = (at: number): string => `address 10.1.0.${at} block`;
const clientLimit = (at: number): string => `address ${addressOf(at)} requests=${MANY}`;
const subtreeLimit = (at: number): string => `subtree ${subtreeOf(at)} requests=${MANY}`;

const RULE_SETS: Readonly<Record<string, (at: number) => string>> = {
  restrictions: restriction,
  blocks: block,
  "client limits": clientLimit,
  "subtree limits": subtreeLimit,
  "a quarter of each": (at) => [subtreeLimit, block, clientLimit, restriction][at % 4]!(at),
};

async function superUser(port: number): Promise<SetupClient> {
  const client = await SetupClient.connect(port);
  const login = { type: 0, scheme: "digest", auth: Buffer.from(LOGIN) };
  await client.demand(
    encodeFrame(OpCode.auth, (w) => AuthPacket.write(w, login)),
    "auth",
  );
  const parent = { path: RULES_PATH, data: null, acl: CREATOR_ACL, flags: 0 };
  // An earlier round may have created it.
  await client.request(encodeFrame(OpCode.create, (w) => CreateRequest.write(w, parent)));
  return client;
}

/** Runs `work` while the server enforces a set of rules. */
async function underRules<T>(
  port: number,
  ruleAt: (at: number) => string,
  work: () => Promise<T>,
): Promise<T> {
  const change = async (opOf: (path: string, at: number) => MultiOp, expected: number): Promise<void> => {
    const admin = await superUser(port);
    const ops = Array.from({ length: RULES }, (_, at) => opOf(`${RULES_PATH}/r${at}`, at));
    await admin.demand(
      encodeFrame(OpCode.multi, (w) => writeMultiRequest(w, ops)),
      "multi",
    );
    const report: RulesReport = JSON.parse(
      Buffer.from((await admin.getData(RULES_REPORT_PATH)).data!).toString(),
    );
    await admin.close();
    if (report.rules.length !== expected)
      throw new Error(`${report.rules.length} rules instead of ${expected}`);
  };
  await change((path, at) => {
    const data = Buffer.from(JSON.stringify({ rule: ruleAt(at), by: "digest:super" }));
    return { type: OpCode.create, path, data, acl: CREATOR_ACL, flags: 0 };
  }, RULES);
  const result = await work();
  await change((path) => ({ type: OpCode.delete, path, version: -1 }), 0);
  return result;
}

/**
 * The speed of a machine drifts by more than the rules cost, and so do two processes differ. So two servers run at the
 * same time on one processor, and each has the rules in turn.
 */
async function measure(context: BenchContext, load: Load): Promise<Measured> {
  const { subjects, rounds, seconds, warmup } = context.options;
  const sides = subjects.filter((name) => name !== "apache");
  using second = new LoadProcess(canPin());
  const serverOf = (name: SubjectName, at: number): Promise<Cluster> =>
    context.keep(`${name} ${at}`, async () => {
      const cluster = await context.startPrepared(name, SHAPE);
      if (canPin()) execFileSync("taskset", ["--cpu-list", "--pid", "0", String(cluster.pids[0])]);
      return cluster;
    });
  /** Returns the µs per request without rules, and the percentage of each set. */
  const cycle = async (name: SubjectName): Promise<number[]> => {
    const servers = [await serverOf(name, 0), await serverOf(name, 1)];
    const run = (): Promise<number[]> =>
      Promise.all(
        [context.load, second].map(async (generator, at) => {
          const { mainCpu, count } = await generator.measure(servers[at]!, load, INTERVAL_MS);
          return (mainCpu / count) * 1_000_000;
        }),
      );
    const without: number[] = [];
    const percentages: number[] = [];
    for (const set of Object.values(RULE_SETS)) {
      const [ruled0, plain1] = await underRules(servers[0]!.port, set, run);
      const [plain0, ruled1] = await underRules(servers[1]!.port, set, run);
      without.push(plain0!, plain1!);
      percentages.push(100 * Math.sqrt((ruled0! / plain1!) * (ruled1! / plain0!)));
    }
    return [median(without), ...percentages];
  };
  const cycles = async (name: SubjectName, forSeconds: number): Promise<number[]> => {
    const results: number[][] = [];
    for (const endMs = performance.now() + forSeconds * 1000; performance.now() < endMs; )
      results.push(await cycle(name));
    return results[0]!.map((_, at) => median(results.map((each) => each[at]!)));
  };
  for (const name of sides) await cycles(name, warmup);
  const figures = await inTurns(sides, rounds, (name) => cycles(name, seconds));
  const metrics = Object.keys(RULE_SETS).map((name) => cost(name, "% of that"));
  return { metrics: [cost("without rules", "µs/op"), ...metrics], figures };
}

/** The workloads of `npm run bench -- rules`: the CPU time that 100 rules add to a request. */
export const RULE_WORKLOADS: readonly Workload[] = steadyLoads(1)
  .filter(({ name }) => ["get-50x1", "get-8x32", "set-8x32"].includes(name))
  .map(({ name, title, load }) => ({
    name,
    title,
    fixture: "rules",
    run: (context) => measure(context, { ...load, isUnverified: true } as Load),
  }));
