import { expect, onTestFinished, test, vi } from "vitest";
import { VirtualClock } from "../../../../sim/virtual/virtual-clock.ts";
import { LocationWatch } from "../../../../src/server/backup/location-watch.ts";

const FIRST = "00000001-000000ff-00000000-aaaaaaaa.zkbackup";
const INCREMENT = "00000001-000000ff-00000001-bbbbbbbb.zkbackup";
const SECOND = "00000002-00000010-00000000-cccccccc.zkbackup";

function watching(names: string[]) {
  const clock = new VirtualClock();
  const list = vi.fn(async () => names);
  const watch = new LocationWatch({ clock, timer: clock }, 3_600_000, list);
  onTestFinished(watch.stop);
  const after = async (minutes: number): Promise<number> => {
    for (let minute = 0; minute < minutes; minute++) await clock.advance(60_000);
    return watch.newestSeries;
  };
  return { list, after };
}

test("a series is reported only when every other member has had time to see it", async () => {
  const names: string[] = [];
  const { after } = watching(names);
  expect([await after(5), await after(1)]).toEqual([-1, 0]);
  names.push(FIRST);
  expect([await after(1), await after(4), await after(1)]).toEqual([-1, -1, 0xff]);
  names.push(INCREMENT);
  expect(await after(1)).toBe(0xff);
  names.unshift(SECOND);
  expect([await after(5), await after(1)]).toEqual([-1, 0x10]);
});

test("a location that fails or hangs is not reported, and is not asked twice at once", async () => {
  const { after, list } = watching([FIRST]);
  expect(await after(6)).toBe(0xff);
  list.mockRejectedValue(new Error("I/O error"));
  expect(await after(3)).toBe(-1);
  list.mockClear().mockReturnValue(new Promise(() => {}));
  expect([await after(10), list.mock.calls.length]).toEqual([-1, 1]);
});
