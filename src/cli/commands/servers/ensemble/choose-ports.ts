import { resolve } from "node:path";
import { isFree } from "../free-port.ts";
import { type BasePorts, LocalEnsembleError, type LocalMember, portsFrom } from "./ensemble-directory.ts";

const FIRST = 2181;
/** The number of port ranges to try. Ports any further from the standard ones would surprise the user. */
const TRIES = 50;
const STEP = 10;
/** From a client port to its admin port: 2181 gives 3188. Port 8080 is too often taken by the time of a later start. */
const ADMIN_OFFSET = 1007;

/**
 * Chooses free ports for a new ensemble, starting at `clientPort` or else at the first free range from 2181.
 * @throws LocalEnsembleError if a requested port is in use, or no range near 2181 is free
 */
export async function choosePorts(size: number, clientPort: number | undefined): Promise<BasePorts> {
  if (clientPort !== undefined) {
    const ports = portsFrom(clientPort);
    const used = await firstInUse(ports, size);
    if (used === undefined) return ports;
    const range = (first: number): string => (size === 1 ? `${first}` : `${first} to ${first + size - 1}`);
    throw new LocalEnsembleError(
      `port ${used} of 127.0.0.1 is in use. Ports ${range(ports.client)} would be for clients, ` +
        `${range(ports.quorum)} and ${range(ports.election)} between the servers: ` +
        "stop what uses it, choose another --base-port, or leave it out",
    );
  }
  for (let attempt = 0; attempt < TRIES; attempt++) {
    const ports = portsFrom(FIRST + attempt * STEP);
    if ((await firstInUse(ports, size)) === undefined) return ports;
  }
  throw new LocalEnsembleError(`there are no ${size * 3} free ports near ${FIRST}: choose a --base-port`);
}

/**
 * Chooses the first of the admin ports of a new ensemble.
 * @throws LocalEnsembleError if no range is free
 */
export async function chooseAdminPort(size: number, { client }: BasePorts): Promise<number> {
  for (let attempt = 0; attempt < TRIES; attempt++) {
    const first = client + ADMIN_OFFSET + attempt * STEP;
    const free = await Promise.all(Array.from({ length: size }, (_, at) => isFree(first + at)));
    if (free.every(Boolean)) return first;
  }
  throw new LocalEnsembleError(
    `there are no ${size} free ports near ${client + ADMIN_OFFSET}: choose another --base-port`,
  );
}

/**
 * Checks that the client and admin ports of an existing ensemble are free. Otherwise its servers would fail one by one, while the
 * roles displayed would come from whatever is listening there.
 * @throws LocalEnsembleError if a port is in use
 */
export async function requireFree(root: string, members: readonly LocalMember[]): Promise<void> {
  for (const port of members.flatMap(({ clientPort, adminPort }) => [clientPort, adminPort ?? []].flat())) {
    if (await isFree(port)) continue;
    throw new LocalEnsembleError(
      `port ${port} of 127.0.0.1 is in use: the ensemble in ${resolve(root)} runs already, or something else uses its port; ` +
        "stop that, or make another one with --data-dir",
    );
  }
}

async function firstInUse(
  { client, quorum, election }: BasePorts,
  size: number,
): Promise<number | undefined> {
  for (let at = 0; at < size; at++) {
    for (const port of [client + at, quorum + at, election + at]) {
      if (!(await isFree(port))) return port;
    }
  }
  return undefined;
}
