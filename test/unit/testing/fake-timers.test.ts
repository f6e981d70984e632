import { createRequire } from "node:module";
import { describe, expect, it, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import * as testing from "../../../src/testing/index.ts";
import { runNodeTest } from "../../support/repository/node-test.ts";

const SUPPORT = new URL("../../support/fake-timers/", import.meta.url);
const { scenarios } = createRequire(import.meta.url)("../../support/fake-timers/scenarios.cjs");

describe("under Vitest's fake timers", () => {
  const fake = () => vi.useFakeTimers();
  const restore = () => vi.useRealTimers();
  const all: Record<string, () => Promise<void>> = scenarios({ testing, connect, fake, restore });
  for (const [name, run] of Object.entries(all)) it(name, run);
});

it("under the mock timers of node:test", async () => {
  expect(await runNodeTest(new URL("node-test.mjs", SUPPORT).pathname)).toBe(7);
});
