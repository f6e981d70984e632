import { trace } from "@opentelemetry/api";
import { expect, test } from "vitest";
import { childOf } from "../../../src/base/open-telemetry.ts";

interface Context {
  getValue(key: symbol): unknown;
  setValue(key: symbol, value: unknown): Context;
  deleteValue(key: symbol): Context;
}

test("a context is immutable, as OpenTelemetry requires", () => {
  const key = Symbol();
  const first = childOf({ traceId: "t", spanId: "s", traceFlags: 1 }) as Context;
  const second = first.setValue(key, 1);
  expect([first, second, second.deleteValue(key)].map((context) => context.getValue(key))).toEqual([
    undefined,
    1,
    undefined,
  ]);
});

test("a context keeps its parent span when other values change", () => {
  const parent = { traceId: "t", spanId: "s", traceFlags: 1 };
  const context = (childOf(parent) as Context).setValue(Symbol(), 1).deleteValue(Symbol());
  expect(trace.getSpanContext(context)).toBe(parent);
});
