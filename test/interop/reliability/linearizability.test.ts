import { expect, it } from "vitest";
import { prove } from "./prove.ts";

it("Porcupine rejects known anomalies, and accepts the histories of simulated and real servers", async () => {
  const report = await prove("linearizability", "--quick", "--seeds", "3");
  expect(report).toMatch(/rejects known anomalies .* passed/);
  expect(report.match(/(simulator|processes): \w+ \|.* passed/g)).toHaveLength(10);
}, 600_000);
