import { expect } from "vitest";

/** The six random characters that end the name of a temporary directory. They can spell "NaN". */
const RANDOM_SUFFIX = /(?<=\/[\w-]+)-[A-Za-z0-9]{6}(?![\w-])/g;

/** Includes the context, because Vitest's message shows only the start of a long text. */
const UNFORMATTED = /.{0,40}(?:undefined|NaN|\[object).{0,20}/;

/** Expects that no text in `value` shows a missing value, a failed calculation or an unformatted object. */
export function expectFormattedValues(value: unknown): void {
  const found = JSON.stringify(value).replace(RANDOM_SUFFIX, "").match(UNFORMATTED)?.[0];
  expect(found, found).toBeUndefined();
}
