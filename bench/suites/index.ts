import { FEATURE_WORKLOADS } from "../features/workloads.ts";
import { FIRST_MINUTE } from "../fleet/first-minute.ts";
import { IDLE_HOLDERS } from "../fleet/idle-holders.ts";
import { MEMORY_LIMIT } from "../fleet/memory-limit.ts";
import { RECONNECTING_WORKLOADS } from "../fleet/reconnecting.ts";
import { serving } from "../fleet/serving.ts";
import { MEMBER_WORKLOADS } from "../member/workloads.ts";
import type { SuiteName } from "../options.ts";
import { PROXY_WORKLOADS } from "../proxy/workloads.ts";
import type { Workload } from "../workloads.ts";
import { BULK_WORKLOADS } from "./bulk.ts";
import { ENSEMBLE_WORKLOADS } from "./ensemble.ts";
import { FAIRNESS_WORKLOADS } from "./fairness.ts";
import { HEADLINE_WORKLOADS } from "./headline.ts";
import { steadyLoads } from "./loads.ts";
import { MEMORY_WORKLOADS } from "./memory.ts";
import { steadyWorkload } from "./steady.ts";
import { tailWorkloads } from "./tails.ts";

/** All workloads in table order, keyed by the first command-line argument. */
export const SUITES = {
  headline: HEADLINE_WORKLOADS,
  fleet: [...RECONNECTING_WORKLOADS, serving(), serving(2), FIRST_MINUTE, MEMORY_LIMIT, IDLE_HOLDERS],
  member: MEMBER_WORKLOADS,
  standalone: [
    ...steadyLoads(1).map((load) => steadyWorkload(load, 1)),
    ...tailWorkloads(1),
    ...FAIRNESS_WORKLOADS,
    ...MEMORY_WORKLOADS,
  ],
  ensemble: ENSEMBLE_WORKLOADS,
  bulk: BULK_WORKLOADS,
  proxy: PROXY_WORKLOADS,
  features: FEATURE_WORKLOADS,
} satisfies Record<SuiteName, readonly Workload[]>;

export const SUITE_NAMES = Object.keys(SUITES) as SuiteName[];
