import { expect } from "vitest";

/** The six random characters that end the name of a temporary directory. They can spell "NaN". */
const RANDOM_SUFFIX = /-[A-Za-z0-9]{6}(?![\w-])/g;

/** Expects that no text in `value` shows a missing value, a failed calculation or an unformatted object. */
export function expectFormattedValues(value: unknown): void {
  expect(JSON.stringify(value).replace(RANDOM_SUFFIX, "")).not.toMatch(/undefined|NaN|\[object/);
}
