import { CALL_SCENARIOS } from "./calls.ts";
import { DASHBOARD_SCENARIOS } from "./dashboard.ts";
import { HTTP_SCENARIOS } from "./http.ts";
import { JOB_SCENARIOS } from "./jobs.ts";
import { MANY_KEY_SCENARIOS } from "./many-keys.ts";
import { QUEUE_SCENARIOS } from "./queues.ts";
import { RECIPE_SCENARIOS } from "./recipes.ts";

export const SCENARIOS = {
  ...CALL_SCENARIOS,
  ...RECIPE_SCENARIOS,
  ...MANY_KEY_SCENARIOS,
  ...QUEUE_SCENARIOS,
  ...JOB_SCENARIOS,
  ...HTTP_SCENARIOS,
  ...DASHBOARD_SCENARIOS,
};
export type ScenarioName = keyof typeof SCENARIOS;
