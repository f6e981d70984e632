import type { HistoryQuery } from "../../protocol/history.ts";
import { validatePath } from "../../protocol/path.ts";
import { InvalidQueryError } from "../history-errors.ts";
import { checkDepth } from "./depth-limit.ts";

const PARAMETERS: Readonly<Record<HistoryQuery["queryType"], readonly string[]>> = {
  changes: ["path", "depth", "from", "to", "last", "dataBytesMax", "detail"],
  state: ["path", "depth", "at", "dataBytesMax"],
  diff: ["path", "depth", "from", "to", "dataBytesMax"],
  undo: ["path", "depth", "from", "to", "zxid", "extent"],
};

const INT_MAX = 0x7fff_ffff;
const NUMBERS: Readonly<Record<string, readonly [number, number]>> = {
  depth: [-1, INT_MAX],
  last: [1, 1_000_000],
  dataBytesMax: [0, INT_MAX],
};

/** Validates an untrusted query. Numbers may be given as text, as in a URL. @throws InvalidQueryError */
export function checkQuery(provided: object): HistoryQuery {
  const { queryType, ...parameters } = provided as HistoryQuery;
  if (typeof queryType !== "string" || !Object.hasOwn(PARAMETERS, queryType)) {
    throw new InvalidQueryError(`Unknown query. Use one of: ${Object.keys(PARAMETERS).join(", ")}`);
  }
  const entries = Object.entries(parameters).filter(([, value]) => value !== undefined);
  const query: HistoryQuery = {
    queryType,
    path: "/",
    ...Object.fromEntries(entries.map(([name, value]) => [name, checkParameter(queryType, name, value)])),
  };
  const { path, from, to, zxid } = query;
  const problem = validatePath(path);
  if (problem !== undefined)
    throw new InvalidQueryError(`The path ${JSON.stringify(path)} is invalid: ${problem}`);
  checkDepth(path, path);
  if (queryType === "diff" && from === undefined)
    throw new InvalidQueryError('diff needs "from": a zxid or a time');
  if (queryType === "undo" && (zxid === undefined ? from === undefined : (from ?? to) !== undefined)) {
    throw new InvalidQueryError('undo needs either the zxid of one txn, or a range with "from" and "to"');
  }
  if (![undefined, "operation", "txn"].includes(query.extent))
    throw new InvalidQueryError(`"extent" must be operation or txn, not "${query.extent}"`);
  if (![undefined, "full", "brief"].includes(query.detail))
    throw new InvalidQueryError(`"detail" must be full or brief, not "${query.detail}"`);
  return query;
}

function checkParameter(queryType: HistoryQuery["queryType"], name: string, value: unknown): string | number {
  const known = PARAMETERS[queryType];
  if (!known.includes(name))
    throw new InvalidQueryError(`${queryType} has no parameter "${name}". It takes: ${known.join(", ")}`);
  if (typeof value !== "string" && typeof value !== "number")
    throw new InvalidQueryError(`"${name}" must have one value`);
  const text = String(value);
  const range = NUMBERS[name];
  if (range === undefined) return text;
  if (/^-?\d+$/.test(text) && Number(text) >= range[0] && Number(text) <= range[1]) return Number(text);
  throw new InvalidQueryError(
    `"${name}" must be a whole number from ${range[0]} to ${range[1]}, not "${text}"`,
  );
}
