import { createPrng } from "../../src/base/prng.ts";
import { CHURN_ROOT, DATA_BYTES, DATA_NODES, dataPath } from "./bench-tree.ts";
import type { DataShape, PlanName } from "./jobs.ts";
import { leavesOf, TREE_DATA_BYTES, treePath } from "./populate.ts";
import {
  createTemplate,
  deleteTemplate,
  getTemplate,
  multiSetTemplate,
  type RequestTemplate,
  setTemplate,
} from "./templates.ts";

export const MULTI_OPS = 10;
const MULTI_DATA_BYTES = 100;
const CHURN_NAMES = 1000;
const CHURN_DATA_BYTES = 100;
const SETS_IN_A_HUNDRED = 10;
/** On the big tree a plan is this many times longer, so that the znodes it reads do not fit into a CPU cache. */
const TREE_REPEATS = 10;

/** Znode numbers in a different order for each connection, so that connections do not run in lockstep. */
function shuffledNodes(connection: number): number[] {
  const rng = createPrng(connection + 1);
  const order = Array.from({ length: DATA_NODES }, (_, i) => i);
  for (let i = order.length - 1; i > 0; i--) {
    const other = rng.below(i + 1);
    [order[i], order[other]] = [order[other]!, order[i]!];
  }
  return order;
}

const encoded = new Map<string, RequestTemplate[]>();

/** Encoding a plan again for every round would take longer than a short round. */
function encodeOnce(key: readonly unknown[], encode: () => RequestTemplate[]): RequestTemplate[] {
  const text = JSON.stringify(key);
  if (!encoded.has(text)) encoded.set(text, encode());
  return encoded.get(text)!;
}

/** Returns a get or a set of each data znode. All connections share the frames. */
function visits(
  template: typeof getTemplate,
  connection: number,
  { nodes = DATA_NODES, bytes = DATA_BYTES }: DataShape,
): RequestTemplate[] {
  const all = encodeOnce([template.name, nodes, bytes], () =>
    Array.from({ length: nodes }, (_, node) => template(dataPath(node), node, bytes)),
  );
  return shuffledNodes(connection).map((node) => all[node % nodes]!);
}

function treeReads(connection: number, znodes: number): RequestTemplate[] {
  const rng = createPrng(connection + 1);
  const leaves = Array.from({ length: DATA_NODES * TREE_REPEATS }, () => rng.below(leavesOf(znodes)));
  return leaves.map((leaf) => getTemplate(treePath(leaf), leaf, TREE_DATA_BYTES));
}

const PLANS: Record<PlanName, (connection: number, data: DataShape) => RequestTemplate[]> = {
  get: (connection, data) => visits(getTemplate, connection, data),
  set: (connection, data) => visits(setTemplate, connection, data),
  mix(connection, data) {
    const gets = data.treeZnodes ? treeReads(connection, data.treeZnodes) : PLANS.get(connection, data);
    const sets = PLANS.set(connection, data);
    const isSet = shuffledNodes(1000 + connection).map((place) => place % 100 < SETS_IN_A_HUNDRED);
    return gets.map((get, i) => (isSet[i % DATA_NODES] ? sets[i % DATA_NODES]! : get));
  },
  createDelete(connection) {
    const data = Buffer.alloc(CHURN_DATA_BYTES, 0x79);
    const paths = Array.from({ length: CHURN_NAMES }, (_, i) => `${CHURN_ROOT}/c${connection}-${i}`);
    return paths.flatMap((path) => [createTemplate(path, data), deleteTemplate(path)]);
  },
  multi() {
    return Array.from({ length: DATA_NODES / MULTI_OPS }, (_, i) => {
      const nodes = Array.from({ length: MULTI_OPS }, (_, k) => i * MULTI_OPS + k);
      return multiSetTemplate(nodes.map(dataPath), i * MULTI_OPS, MULTI_DATA_BYTES);
    });
  },
};

/** The requests of one connection, sent over and over in this order. */
export function planTemplates(plan: PlanName, connection: number, data: DataShape = {}): RequestTemplate[] {
  return encodeOnce([plan, connection, data], () => PLANS[plan](connection, data));
}
