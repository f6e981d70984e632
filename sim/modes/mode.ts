import { createPrng } from "../../src/base/prng.ts";
import { ORACLE_FILE } from "../features/oracle-operator.ts";
import { SASL_FLAG, SASL_SETTINGS } from "../features/sasl.ts";
import { LIFETIME_SETTINGS } from "./lifetime-actions.ts";
import { OVERLOAD_SETTINGS } from "./overload.ts";

/** The modes, each of which selects a set of optional features. */
export const MODE_NAMES = [
  "plain",
  "read-only",
  "local-sessions",
  "epoch-ends",
  "mixed",
  "damage",
  "sasl",
  "restore",
  "oracle",
  "overload",
  "congested",
  "lifetimes",
] as const;
export type ModeName = (typeof MODE_NAMES)[number];

/**
 * The kind of new sessions. `refusing` and `upgrading` are local sessions, named for what happens when they create an
 * ephemeral znode.
 */
export type SessionKind = "global" | "refusing" | "upgrading";

/** The optional features that the servers and clients of a run use. */
export interface Mode {
  readonly name: ModeName;
  /** Whether `readonlymode.enabled` is set and clients accept read-only servers. */
  readonly hasReadOnly: boolean;
  /** Determines `localSessionsEnabled` and `localSessionsUpgradingEnabled`. */
  readonly sessions: SessionKind;
  /** The highest zxid counter of an epoch, or undefined for the production limit. */
  readonly counterMax: number | undefined;
  readonly hasIoThread: boolean;
  /** The size of the buffers of a machine with little memory, or undefined for the usual limits. */
  readonly bufferBytesMax: number | undefined;
}

/** How many seeds in twenty choose each mode. */
const SHARES: readonly (readonly [ModeName, number])[] = [
  ["plain", 5],
  ["congested", 2],
  ["damage", 2],
  ["sasl", 1],
  ["restore", 1],
  ["oracle", 1],
  ["read-only", 3],
  ["local-sessions", 2],
  ["epoch-ends", 2],
  ["mixed", 1],
];
const SHARES_TOTAL = SHARES.reduce((sum, [, share]) => sum + share, 0);

/** Chooses the mode for a seed. If `name` is given, the seed chooses only the details. */
export function modeOf(seed: number, name?: ModeName): Mode {
  const rng = createPrng(seed * 7 + 5);
  let at = rng.below(SHARES_TOTAL);
  const chosen = name ?? SHARES.find(([, share]) => (at -= share) < 0)![0];
  const isMixed = chosen === "mixed";
  const local = rng.below(2) === 0 ? "refusing" : "upgrading";
  // Apache needs local sessions for read-only mode. Menagerie also supports it with global ones, so test both.
  const isLocal = chosen === "local-sessions" || isMixed || (chosen === "read-only" && rng.below(2) === 0);
  const counterMax = [6, 20, 60][rng.below(3)]!;
  return {
    name: chosen,
    hasReadOnly: chosen === "read-only" || isMixed,
    sessions: isLocal ? local : "global",
    counterMax: chosen === "epoch-ends" || isMixed ? counterMax : undefined,
    bufferBytesMax: chosen === "congested" && rng.below(2) === 0 ? 2 * 1024 * 1024 : undefined,
    hasIoThread: chosen === "congested" && rng.below(2) === 0,
  };
}

/** Returns the mode's lines for zoo.cfg. */
export function modeSettings({ name, sessions }: Mode): readonly string[] {
  if (name === "sasl") return SASL_SETTINGS;
  if (name === "overload") return OVERLOAD_SETTINGS;
  if (name === "lifetimes") return LIFETIME_SETTINGS;
  if (name === "oracle") return [`oraclePath=${ORACLE_FILE}`];
  if (sessions === "global") return [];
  return ["localSessionsEnabled=true", `localSessionsUpgradingEnabled=${sessions === "upgrading"}`];
}

/** Returns the mode's `-D` flags for the server process. */
export function modeFlags({ name, hasReadOnly }: Mode): readonly string[] {
  if (name === "sasl") return [SASL_FLAG];
  return hasReadOnly ? ["-Dreadonlymode.enabled=true"] : [];
}
