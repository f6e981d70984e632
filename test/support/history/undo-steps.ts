import type { HistoricalZnodeJson, StepLine } from "../../../src/protocol/history.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";

const TIME = "2030-01-31T04:00:00.000Z";

/** The former state of an open, persistent znode with the data "old". */
export function formerZnode(fields: Overrides<HistoricalZnodeJson> = {}): HistoricalZnodeJson {
  const stat = {
    czxid: "0x2",
    ctime: TIME,
    mzxid: "0x3",
    mtime: TIME,
    version: 0,
    aversion: 0,
    ephemeralOwner: "0x0",
    dataLength: 3,
  };
  return override<HistoricalZnodeJson>(
    { data: "old", mode: "persistent", acl: ["world:anyone:cdrwa"], stat },
    fields,
  );
}

/** The step of an undo that recreates such a znode. */
export function creating(path: string, fields: Overrides<HistoricalZnodeJson> = {}): StepLine {
  return { type: "step", op: "create", path, before: null, after: formerZnode(fields) };
}
