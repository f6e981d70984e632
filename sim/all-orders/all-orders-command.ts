import type { KnownBug } from "../bugs/known-bug.ts";
import { BUGS_OF_MESSAGES } from "../bugs/of-messages.ts";
import { BUGS_OF_SYNC } from "../bugs/of-sync.ts";
import type { Bounds } from "./model.ts";
import { DEFAULT_BOUNDS, replay, search } from "./search.ts";

/** Parses such text as `crashes=2,writes=1`. `states` ends the search early. @throws Error for any other text */
export function parseBounds(text: string): Bounds & { readonly states?: number } {
  const names = [...Object.keys(DEFAULT_BOUNDS), "states"];
  const changes = (text === "" ? [] : text.split(",")).map((part) => {
    const [, name = "", value] = /^(\w+)=(\d{1,9})$/.exec(part) ?? [];
    if (!names.includes(name))
      throw new Error(`--bounds ${part} must be NAME=NUMBER, with one of ${names.join(", ")}`);
    return [name, Number(value)];
  });
  return { ...DEFAULT_BOUNDS, ...Object.fromEntries(changes) };
}

/** Runs `--all-orders`. Returns 1 for a violation, and 2 if the search is incomplete. */
export function runAllOrders(
  boundsText: string,
  trace: string | undefined,
  bug: KnownBug | undefined,
): number {
  if (bug?.wrapDisk !== undefined)
    throw new Error(`${bug.name} is a bug of the disk, which the search replaces by a model`);
  if (trace !== undefined) {
    const message = replay(trace, bug, console.log);
    console.log(message ?? "no violation");
    return message === undefined ? 0 : 1;
  }
  const bounds = parseBounds(boundsText);
  const { states, depth, isComplete, violation } = search(bounds, bug, bounds.states);
  const figures = `${states} states to depth ${depth}`;
  if (violation === undefined) {
    console.log(`no violation, ${isComplete ? "complete" : "but incomplete"}: ${figures}`);
    return isComplete ? 0 : 2;
  }
  replay(violation.trace, bug, console.log);
  console.log(`${violation.message}, after ${figures}`);
  console.log(
    `  again: npm run sim -- --all-orders${bug ? ` --bug ${bug.name}` : ""} --case ${violation.trace}`,
  );
  return 1;
}

/** Runs `--all-orders --bug all`, which reports the planted bugs of Zab that these bounds reveal. */
export function reportPlantedBugs(boundsText: string): number {
  const bounds = parseBounds(boundsText);
  for (const bug of [...BUGS_OF_MESSAGES, ...BUGS_OF_SYNC]) {
    const { states, isComplete, violation } = search(bounds, bug, bounds.states);
    const result = violation?.message ?? `not found${isComplete ? "" : ", but the search is incomplete"}`;
    console.log(`${bug.name}: ${result} (${states} states)`);
  }
  return 0;
}
