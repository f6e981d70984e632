import { DATA_FEATURES } from "./data.ts";
import type { Feature } from "./feature.ts";
import { HOLD_FEATURES } from "./holds.ts";
import { QUEUE_FEATURES } from "./queues.ts";

/** Together, these use every recipe. */
export const FEATURES: readonly Feature[] = [...HOLD_FEATURES, ...DATA_FEATURES, ...QUEUE_FEATURES];

/** The features that can run with these exports of `menagerie/recipes`. */
export function featuresFor(recipes: object): Feature[] {
  const has = (use: string): boolean => {
    const [name, method] = use.split(".");
    const recipe = Reflect.get(recipes, name!);
    return recipe !== undefined && (method === undefined || method in recipe.prototype);
  };
  return FEATURES.filter(({ uses }) => uses.every(has));
}
