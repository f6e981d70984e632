import { createPrng } from "../../src/base/prng.ts";
import { CHURN_ROOT, DATA_BYTES, DATA_NODES, dataPath } from "./bench-tree.ts";
import type { PlanName } from "./jobs.ts";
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
function visits(template: typeof getTemplate, connection: number): RequestTemplate[] {
  const all = encodeOnce([template.name], () =>
    Array.from({ length: DATA_NODES }, (_, node) => template(dataPath(node), node, DATA_BYTES)),
  );
  return shuffledNodes(connection).map((node) => all[node]!);
}

const PLANS: Record<PlanName, (connection: number) => RequestTemplate[]> = {
  get: (connection) => visits(getTemplate, connection),
  set: (connection) => visits(setTemplate, connection),
  mix(connection) {
    const gets = PLANS.get(connection);
    const sets = PLANS.set(connection);
    const isSet = shuffledNodes(1000 + connection).map((place) => place % 100 < SETS_IN_A_HUNDRED);
    return gets.map((get, i) => (isSet[i] ? sets[i]! : get));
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
export function planTemplates(plan: PlanName, connection: number): RequestTemplate[] {
  return encodeOnce([plan, connection], () => PLANS[plan](connection));
}
