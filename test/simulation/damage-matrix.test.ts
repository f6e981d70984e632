import { describe, expect, it } from "vitest";
import { PLANTED_BUGS } from "../../sim/bugs/planted-bugs.ts";
import { runMatrixCase } from "../../sim/damage/matrix.ts";

// Each hexadecimal digit is a server, and each of its bits an entry. `npm run sim -- --matrix` runs all cases.
describe("a sample of the matrix of damaged log entries", { timeout: 60_000 }, () => {
  it.each([
    ["one entry on one server", 0x002, 2],
    ["the last entry on one server", 0x800, 2],
    ["all entries on one server", 0x0f0, 2],
    ["a different entry on each server", 0x421, 2],
    ["different entries on each server, the last one too", 0x285, 2],
    ["all entries on two servers", 0xf0f, 1],
    ["holes that must be repaired in turns", 0xb6d, 1],
  ])("serves again after damage to %s", async (_, number, copies) => {
    expect(await runMatrixCase(number, { seed: 1 })).toEqual({
      copies,
      outcome: "available",
      failure: undefined,
    });
  });

  it.each([0x222, 0x888, 0x654])("does not serve if an entry has no copy left (case %i)", async (number) => {
    expect(await runMatrixCase(number, { seed: 1 })).toEqual({
      copies: 0,
      outcome: "unavailable",
      failure: undefined,
    });
  });

  it("reports servers as unsafe if they continue with the readable part of their logs", async () => {
    const bug = PLANTED_BUGS.get("damaged-log-is-cut");
    expect((await runMatrixCase(0x421, { seed: 1, bug })).outcome).toBe("unsafe");
  });
});
