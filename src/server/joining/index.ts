export { awaitMembership } from "./await-membership.ts";
export { nodeSeeds } from "./node-seeds.ts";
export { completeJoin } from "./promotion.ts";
