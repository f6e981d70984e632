import { digestId } from "../../src/core/auth/digest-scheme.ts";
import { type MultiOp, writeMultiRequest } from "../../src/protocol/multi.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import { AuthPacket, CreateRequest } from "../../src/protocol/records/proto.ts";
import { RULES_PATH, RULES_REPORT_PATH, type RulesReport } from "../../src/protocol/rules.ts";
import type { BenchContext } from "../bench-context.ts";
import type { Load } from "../load/jobs.ts";
import { SetupClient } from "../load/setup-client.ts";
import { encodeFrame } from "../load/templates.ts";
import { inTurns, warmUp } from "../rounds.ts";
import { CPU_COST, cost, type Measured, type Workload } from "../workloads.ts";
import { steadyLoads } from "./loads.ts";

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

/** One server runs with and without rules in turns. Two would differ by more than the rules cost. */
async function measure(context: BenchContext, load: Load): Promise<Measured> {
  const { subjects, rounds, seconds, warmup } = context.options;
  const sets = Object.values(RULE_SETS);
  const sides = subjects.filter((name) => name !== "apache");
  const cpuOf = async (name: (typeof sides)[number], ms: number, set?: (at: number) => string) => {
    const cluster = await context.cluster(name, SHAPE);
    const run = async () => CPU_COST.of(await context.load.measure(cluster, load, ms));
    return set === undefined ? run() : underRules(cluster.port, set, run);
  };
  for (const name of sides)
    await warmUp((await context.cluster(name, SHAPE)).pids, warmup, async (ms) => {
      for (const set of [undefined, ...sets]) await cpuOf(name, ms / sets.length, set);
    });
  const figures = await inTurns(sides, rounds, async (name) => {
    const ms = (seconds * 1000) / sets.length;
    const without = [await cpuOf(name, ms)];
    const percentages: number[] = [];
    for (const set of sets) {
      const cpu = await cpuOf(name, ms, set);
      without.push(await cpuOf(name, ms));
      percentages.push((200 * cpu) / (without.at(-2)! + without.at(-1)!));
    }
    return [without.reduce((sum, each) => sum + each) / without.length, ...percentages];
  });
  const metrics = Object.keys(RULE_SETS).map((name) => cost(name, "% of that"));
  return { metrics: [{ ...CPU_COST, name: "CPU without rules" }, ...metrics], figures };
}

/** The workloads of `npm run bench -- rules`: the CPU time that 100 rules add to a request. */
export const RULE_WORKLOADS: readonly Workload[] = steadyLoads(1)
  .filter(({ name }) => ["get-50x1", "get-8x32", "set-8x32"].includes(name))
  .map(({ name, title, load }) => ({
    name,
    title,
    fixture: "rules",
    run: (context) => measure(context, load),
  }));
