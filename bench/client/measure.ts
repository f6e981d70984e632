// One library in a process of its own, run as `measure.mjs LIBRARY ADDRESS BASE-PATH`. It answers each line
// `OPERATION IN-FLIGHT MS CALLS-MAX` with `measured CALLS-PER-SECOND CPU-µS-PER-CALL`.
import { createInterface } from "node:readline";
import { openLibrary } from "./libraries.ts";

const [name, address, base] = process.argv.slice(2) as [string, string, string];
const library = await openLibrary(name, address);
const data = Buffer.alloc(100, 1);
let made = 0;

const OPERATIONS: Readonly<Record<string, () => Promise<unknown>>> = {
  get: () => library.get(base),
  set: () => library.set(base, data),
  list: () => library.list(`${base}/list`),
  create: () => library.create(`${base}/made/${made++}`, data),
  lock: library.locker(`${base}/lock`),
};

/** Runs `inFlight` loops that each await their own call, until the time or the number of calls is used up. */
async function slice(
  call: () => Promise<unknown>,
  inFlight: number,
  ms: number,
  callsMax: number,
): Promise<void> {
  const startedAt = performance.now();
  const cpuBefore = process.cpuUsage();
  let count = 0;
  const loop = async (): Promise<void> => {
    while (performance.now() - startedAt < ms && count < callsMax) {
      count++;
      await call();
    }
  };
  await Promise.all(Array.from({ length: inFlight }, loop));
  const perSecond = (count * 1000) / (performance.now() - startedAt);
  const { user, system } = process.cpuUsage(cpuBefore);
  console.log(`measured ${perSecond} ${(user + system) / count}`);
}

for await (const line of createInterface({ input: process.stdin })) {
  const [operation, inFlight, ms, callsMax] = line.split(" ");
  await slice(OPERATIONS[operation!]!, Number(inFlight), Number(ms), Number(callsMax));
}
process.exit(0);
