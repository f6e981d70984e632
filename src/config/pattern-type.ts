import { JavaRegexError, javaRegex } from "../base/java-regex.ts";
import { text } from "./text-type.ts";
import type { ValueType } from "./value-type.ts";

/** A regular expression in Java's syntax. */
export function javaPattern(): ValueType<RegExp> {
  return {
    ...text("regex"),
    parse(value) {
      try {
        return { ok: true, value: javaRegex(value) };
      } catch (error) {
        if (!(error instanceof JavaRegexError)) throw error;
        return { ok: false, reason: error.message, advice: "Write a regular expression" };
      }
    },
  };
}
