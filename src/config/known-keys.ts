import { nearestWithin } from "../base/edit-distance.ts";
import { authFamilies } from "./schema/auth-options.ts";
import { noEffectOptions } from "./schema/no-effect-options.ts";
import { allOptions } from "./schema.ts";

/** Returns every recognised zoo.cfg key, including those that deliberately have no effect. */
function knownKeys(): string[] {
  return [...allOptions(), ...noEffectOptions].flatMap(({ key, aliases = [] }) => [key, ...aliases]);
}

/** True for keys that have no effect and are accepted without a warning. */
export function isSilentKey(key: string): boolean {
  return noEffectOptions.some((option) => option.key === key || option.aliases?.includes(key) === true);
}

/** True for keys of which there can be many, e.g. `authProvider.1`. */
export function isFamilyKey(key: string): boolean {
  return authFamilies.some((family) => key.startsWith(family.key.replace("<any>", "")));
}

/**
 * Suggests the known key that an unknown one was probably meant to be, or returns undefined. It ignores case and a
 * `zookeeper.` prefix, and allows up to two edits.
 */
export function nearestKey(unknown: string): string | undefined {
  const wanted = unknown.replace(/^zookeeper\./, "").toLowerCase();
  return nearestWithin(wanted, knownKeys(), Math.min(2, Math.ceil(wanted.length / 3)));
}
