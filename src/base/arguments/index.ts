/** Argument validation. One description of an argument gives its run-time check, its type and its row in the manual. */
export { type Issue, Schema, misuse, mustBe, type Presence } from "./kind.ts";
export {
  abortSignal,
  anything,
  boolean,
  bytes,
  callable,
  duration,
  integer,
  isBytes,
  isIntegerText,
  isNullish,
  isNumber,
  isText,
  listOf,
  nonEmptyString,
  oneOf,
  type Range,
  string,
} from "./kinds.ts";
export {
  type Complete,
  type Fields,
  type OptionRow,
  Options,
  type OptionsOf,
  options,
  parts,
  strictOptions,
} from "./options.ts";
