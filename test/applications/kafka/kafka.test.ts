import { test } from "vitest";
import { runScenario } from "../support/scenario.ts";
import { Kafka } from "./kafka.ts";

test("Kafka keeps every acknowledged record through a leader failure and a rolling restart", async () => {
  await runScenario(new Kafka());
});
