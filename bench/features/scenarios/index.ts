import { CALL_SCENARIOS } from "./calls.ts";
import { HTTP_SCENARIOS } from "./http.ts";
import { QUEUE_SCENARIOS } from "./queues.ts";
import { RECIPE_SCENARIOS } from "./recipes.ts";

export const SCENARIOS = { ...CALL_SCENARIOS, ...RECIPE_SCENARIOS, ...QUEUE_SCENARIOS, ...HTTP_SCENARIOS };
export type ScenarioName = keyof typeof SCENARIOS;
