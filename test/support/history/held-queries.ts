import { onTestFinished, vi } from "vitest";
import { HistoryReader } from "../../../src/history/history-reader.ts";

/** Holds the history queries of all servers in this process before their first line, until `release` is called. */
export function holdQueries() {
  const { promise, resolve: release } = Promise.withResolvers<void>();
  const { within } = HistoryReader.prototype;
  /** Each throws once its server has noticed that nobody wants the result. */
  const checks: (() => void)[] = [];
  const spy = vi.spyOn(HistoryReader.prototype, "within").mockImplementation(function (
    this: HistoryReader,
    claim,
    checkWanted,
  ) {
    const reader = within.call(this, claim, checkWanted);
    if (checkWanted === undefined) return reader;
    checks.push(checkWanted);
    const open = reader.open.bind(reader);
    reader.open = (bytesMax) => promise.then(() => open(bytesMax));
    return reader;
  });
  onTestFinished(() => {
    release();
    spy.mockRestore();
  });
  const isWanted = (check: () => void): boolean => {
    try {
      check();
      return true;
    } catch {
      return false;
    }
  };
  return { release, countWanted: () => checks.filter(isWanted).length };
}
