export { awaitAdmission } from "./admission.ts";
export { nodeSeeds } from "./node-seeds.ts";
export { completeJoin } from "./promotion.ts";
