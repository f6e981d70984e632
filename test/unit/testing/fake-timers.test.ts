import { createRequire } from "node:module";
import { describe, expect, it, vi } from "vitest";
import { connect } from "../../../src/client/index.ts";
import * as testing from "../../../src/testing/index.ts";
import { runNodeTest } from "../../support/repository/node-test.ts";

const SUPPORT = new URL("../../support/fake-timers/", import.meta.url);
const { scenes } = createRequire(import.meta.url)("../../support/fake-timers/scenes.cjs");

describe("under Vitest's fake timers", () => {
  const fake = () => vi.useFakeTimers();
  const restore = () => vi.useRealTimers();
  const all: Record<string, () => Promise<void>> = scenes({ testing, connect, fake, restore });
  for (const [name, play] of Object.entries(all)) it(name, play);
});

it("under the mock timers of node:test", async () => {
  expect(await runNodeTest(new URL("node-test.mjs", SUPPORT).pathname)).toBe(7);
});
