import { afterEach, describe, expect, it, vi } from "vitest";
import { choosePointInTime, parsePointInTime } from "../../../src/history/point-in-time.ts";

afterEach(() => vi.unstubAllEnvs());

function choose(zone: string, now: string, text: string, changesData = true) {
  vi.stubEnv("TZ", zone);
  return choosePointInTime("--from", text, { nowMs: Date.parse(now), changesData });
}

describe("the instant that a command chooses", () => {
  const SECOND_0140 = "2026-11-01T01:40:00-05:00";

  it.each([
    ["America/New_York", SECOND_0140, "01:30", "01:30:00.000-04:00", "01:30:00.000-05:00"],
    ["America/New_York", SECOND_0140, "2026-11-01 01:00", "01:00:00.000-04:00", "01:00:00.000-05:00"],
    ["Europe/London", "2027-01-01", "2026-10-25T01:59:59", "01:59:59.000+01:00", "01:59:59.000Z"],
    ["Australia/Lord_Howe", "2027-01-01", "2026-04-05 01:45", "01:45:00.000+11:00", "01:45:00.000+10:30"],
  ])("is ambiguous in %s at %s for %s", (zone, now, text, first, second) => {
    expect(() => choose(zone, now, text)).toThrow(`${first} or `);
    expect(() => choose(zone, now, text)).toThrow(second);
    const { note, point } = choose(zone, now, text, false);
    expect(note).toContain(`${first}. That local time occurs again`);
    expect(point).toEqual(parsePointInTime(text, Date.parse(now)));
  });

  it.each([
    [SECOND_0140, "00:59:59", "2026-11-01T00:59:59.000-04:00"],
    [SECOND_0140, "01:50", "2026-11-01T01:50:00.000-04:00"],
    [SECOND_0140, "2026-11-01 02:00", "2026-11-01T02:00:00.000-05:00"],
    [SECOND_0140, "2026-11-01", "2026-11-01T00:00:00.000-04:00"],
    [SECOND_0140, "2026-11-01T01:30-04:00", "2026-11-01T01:30:00.000-04:00"],
    [SECOND_0140, "2026-11-01T05:30Z", "2026-11-01T01:30:00.000-04:00"],
    [SECOND_0140, "2026-11-01T06:30 01:00", "2026-11-01T01:30:00.000-04:00"],
    [SECOND_0140, "70m ago", "2026-11-01T01:30:00.000-04:00"],
    ["2026-03-08T01:00:00-05:00", "02:30", "2026-03-07T02:30:00.000-05:00"],
  ])("is named at %s for %s", (now, text, instant) => {
    expect(choose("America/New_York", now, text)).toEqual({
      point: { timeMs: Date.parse(instant) },
      note: `--from "${text}" means ${instant}`,
      isRelative: text.endsWith("ago"),
    });
  });

  it.each(["0x1a", "now"])("needs no note for %s", (text) => {
    expect(choose("UTC", SECOND_0140, text).note).toBeUndefined();
  });
});
