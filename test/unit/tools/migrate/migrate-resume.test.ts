import { expect, test, vi } from "vitest";
import { ModelEnsemble } from "../../../support/doctor/model-ensemble.ts";

/** A migration that has stopped Apache on server 4, and has failed to start Menagerie. */
async function interrupted() {
  const model = new ModelEnsemble();
  model.rejected.Apache = model.rejected.Menagerie = ["without a login"];
  model.broken.set("start Menagerie 4", "has failed");
  await expect(model.run()).rejects.toThrow("has failed");
  model.broken.clear();
  model.commands.length = 0;
  return model;
}

test("a resumed step locks as a repair, and stops the program that the operator has started", async () => {
  const model = await interrupted();
  model.programs.set(4, "Apache");
  model.lock = vi.fn(model.lock);
  await model.run({ stepsMax: 1 });
  expect(model.commands).toEqual(["stop Apache 4", "start Menagerie 4"]);
  expect(model.lock).toHaveBeenNthCalledWith(1, expect.anything(), true);
});

test("a replacement that the operator has started is still compared with Apache", async () => {
  const model = await interrupted();
  model.programs.set(4, "Menagerie");
  model.rejected.Menagerie = [];
  await expect(model.run()).rejects.toThrow("Server 4 admits");
  expect(model.commands).toEqual(["stop Menagerie 4"]);
});

test("a replacement that still runs standalone can be rolled back", async () => {
  const model = await interrupted();
  model.programs.set(4, "Menagerie");
  model.distort = ({ version = "" }) => version.includes("menagerie") && { role: "standalone" };
  await model.run({ target: "Apache" });
  expect(model.commands).toEqual(["stop Menagerie 4", "start Apache 4"]);
});

test.each([
  ["Apache", "Apache", true],
  ["Apache", "Menagerie", true],
  ["Menagerie", "Apache", true],
  ["Menagerie", "Menagerie", false],
] as const)("a further run from %s to %s warns of the rules: %s", async (program, target, warns) => {
  const model = new ModelEnsemble();
  await model.run({ target: program });
  model.distort = ({ numbers }) => ({ numbers: { ...numbers, rule_count: 1 } });
  Object.assign(model.plan, { accepted: ["rules"] });
  await model.run({ target });
  expect(model.written.join().includes("has rules")).toBe(warns);
});

test.each([
  ["rules", false],
  ["rules", true],
  ["ssl.crl.location", false],
])("the way back lifts %s only if the plan accepts that (a server is down: %s)", async (key, isDown) => {
  const model = new ModelEnsemble();
  await model.run();
  model.commands.length = 0;
  if (isDown) model.programs.delete(4);
  if (key === "rules") model.distort = ({ numbers }) => ({ numbers: { ...numbers, rule_count: 1 } });
  else model.settings.Menagerie = { ...model.settings.Menagerie, ownProtections: [key] };
  await expect(model.run({ target: "Apache" })).rejects.toThrow(`add "${key}" to the list "accepted"`);
  expect(model.commands).toEqual([]);
  Object.assign(model.plan, { accepted: [key] });
  expect(await model.run({ target: "Apache" })).toBe(0);
});

test("the way back starts the server of a failed step before it refuses to lift a protection", async () => {
  const model = new ModelEnsemble();
  model.settings.Menagerie = { ...model.settings.Menagerie, ownProtections: ["backup.to"] };
  model.broken.set("start Menagerie 1", "has failed");
  await expect(model.run()).rejects.toThrow("has failed");
  model.commands.length = 0;
  await expect(model.run({ target: "Apache" })).rejects.toThrow('add "backup.to"');
  expect(model.commands).toEqual(["stop Menagerie 1", "start Apache 1"]);
});

test("resumes an open step only under the lock", async () => {
  const model = new ModelEnsemble();
  model.broken.set("stop Apache 1", "ended with exit code 255");
  await expect(model.run()).rejects.toThrow("exit code 255");
  model.broken.clear();
  model.commands.length = 0;
  model.lock = async () => "Another rollout holds it.";
  await expect(model.run()).rejects.toThrow("Another rollout");
  expect(model.commands).toEqual([]);
  model.lock = async () => undefined;
  expect(await model.run()).toBe(0);
});
