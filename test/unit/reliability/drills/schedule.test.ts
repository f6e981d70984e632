import { expect, test } from "vitest";
import { scheduleDrills } from "../../../../reliability/drills/schedule.ts";

test.each(["needsIdleMachine", "isCpuBound"])("a drill with %s runs while no other does", async (need) => {
  const drills = ["a", "alone-1", "b", "c", "alone-2", "d"].map((name) => ({
    name,
    summary: "",
    [need]: name.startsWith("alone"),
    run: async () => {},
  }));
  const running = new Set<string>();
  const company: string[] = [];

  const results = await scheduleDrills(
    drills,
    async ({ name }) => {
      company.push([...running.add(name)].join());
      await Promise.resolve();
      running.delete(name);
      return name;
    },
    3,
  );

  expect(company).toContain("a,b,c");
  expect(company.filter((names) => names.includes("alone"))).toEqual(["alone-1", "alone-2"]);
  expect(results.toSorted()).toEqual(drills.map(({ name }) => name).toSorted());
});
