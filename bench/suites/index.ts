import { CLIENT_WORKLOADS } from "../client/workloads.ts";
import type { SuiteName } from "../options.ts";
import { PROXY_WORKLOADS } from "../proxy/workloads.ts";
import { TLS_WORKLOADS } from "../tls/workloads.ts";
import type { Workload } from "../workloads.ts";
import { BULK_WORKLOADS } from "./bulk.ts";
import { ENSEMBLE_WORKLOADS } from "./ensemble.ts";
import { FAIRNESS_WORKLOADS } from "./fairness.ts";
import { GROWTH_WORKLOADS } from "./growth.ts";
import { steadyLoads } from "./loads.ts";
import { MEMORY_WORKLOADS } from "./memory.ts";
import { RULE_WORKLOADS } from "./rules.ts";
import { SCALE_WORKLOADS } from "./scale.ts";
import { steadyWorkload } from "./steady.ts";
import { tailWorkloads } from "./tails.ts";

/** All workloads in table order, keyed by the first command-line argument. */
export const SUITES = {
  standalone: [
    ...steadyLoads(1).map((load) => steadyWorkload(load, 1)),
    ...tailWorkloads(1),
    ...FAIRNESS_WORKLOADS,
    ...MEMORY_WORKLOADS,
  ],
  ensemble: ENSEMBLE_WORKLOADS,
  growth: GROWTH_WORKLOADS,
  scale: SCALE_WORKLOADS,
  client: CLIENT_WORKLOADS,
  bulk: BULK_WORKLOADS,
  tls: TLS_WORKLOADS,
  proxy: PROXY_WORKLOADS,
  rules: RULE_WORKLOADS,
} satisfies Record<SuiteName, readonly Workload[]>;

export const SUITE_NAMES = Object.keys(SUITES) as SuiteName[];
