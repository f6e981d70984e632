// Runs one library in its own process, as `measure.mjs LIBRARY BASE-PATH`. It replies to each line `ADDRESS OPERATION
// IN-FLIGHT MS CALLS-MAX` with `measured CALLS-PER-SECOND CPU-µS-PER-CALL`.
import { createInterface } from "node:readline";
import { openLibrary } from "./libraries.ts";
import type { Library, LibraryCall } from "./library.ts";

const [name, base] = process.argv.slice(2) as [string, string];
const connected = new Map<string, Library>();
const data = Buffer.alloc(100, 1);
let made = 0;
/** The calls of the current slice. */
let count = 0;

/** Each returns the call for one of the concurrent loops. */
const OPERATIONS: Readonly<
  Record<string, (library: Library, loop: number) => LibraryCall | Promise<LibraryCall>>
> = {
  get: (library) => () => library.get(base),
  set: (library) => () => library.set(base, data),
  list: (library) => () => library.list(`${base}/list`),
  create: (library) => () => library.create(`${base}/made/${made++}`, data),
  lock: (library, loop) => library.locker(`${base}/lock-${loop}`),
};

/** Not a closure inside `slice`, because V8 may recompile a new closure during the measurement. */
async function repeat(call: LibraryCall, untilMs: number, callsMax: number): Promise<void> {
  while (performance.now() < untilMs && count < callsMax) {
    count++;
    await call();
  }
}

/** Repeats each call in its own loop until the time or call limit is reached. */
async function slice(calls: readonly LibraryCall[], ms: number, callsMax: number): Promise<void> {
  const startedAt = performance.now();
  const cpuBefore = process.cpuUsage();
  count = 0;
  await Promise.all(calls.map((call) => repeat(call, startedAt + ms, callsMax)));
  const perSecond = (count * 1000) / (performance.now() - startedAt);
  const { user, system } = process.cpuUsage(cpuBefore);
  console.log(`measured ${perSecond} ${(user + system) / count}`);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [address = "", operation = "", inFlight, ms, callsMax] = line.split(" ");
  const library = connected.get(address) ?? (await openLibrary(name, address));
  connected.set(address, library);
  const calls = Array.from({ length: Number(inFlight) }, (_, loop) => OPERATIONS[operation]!(library, loop));
  await slice(await Promise.all(calls), Number(ms), Number(callsMax));
}
process.exit(0);
