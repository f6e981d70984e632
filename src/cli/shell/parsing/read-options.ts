import type { ReadOptions } from "../../../client/call-options.ts";
import type { OptionRow, ParsedArgs } from "./option-parser.ts";

/** `-l`, which the commands that read a znode accept. */
export const LINEARIZABLE: OptionRow = {
  name: "l",
  description: "Linearizable: see every write that was completed before",
  isOurs: true,
};

/** Returns the client's options for a command that accepts {@link LINEARIZABLE}. */
export function readOptions(args: ParsedArgs): ReadOptions {
  return args.has(LINEARIZABLE.name) ? { linearizable: true } : {};
}

/** `-L`, which the commands that walk a subtree accept. */
export const LEVELS_OPTION: OptionRow = { name: "L", description: "levels", hasValue: true };
