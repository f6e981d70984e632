// Ports for servers that must know theirs before they start. Prefer port 0 wherever possible.
//
// A port is reserved by binding a corresponding UDP port. That lock holds across workers, test runs and checkouts, and
// the operating system releases it when the process exits.

import { randomInt } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:net";

/** Both ranges lie outside the ephemeral ports, so no outgoing connection takes a port while its server is down. */
const LOW = { first: 10_100, last: 32_767 };
/** Preferred where the system leaves it free, because other programs rarely listen there. */
const HIGH = { first: 61_000, last: 65_500 };
const EPHEMERAL_RANGE = "/proc/sys/net/ipv4/ip_local_port_range";
const HIGH_ATTEMPTS = 200;
const ATTEMPTS = 2_000;

/** Reserves a free loopback TCP port until this process exits. */
export function freePort(): Promise<number> {
  return freeBasePort([0]);
}

/** Reserves `base + offset` for every offset, like {@link freePort}, and returns the base. */
export async function freeBasePort(offsets: readonly number[]): Promise<number> {
  const highAttempts = isHighRangeUsable() ? HIGH_ATTEMPTS : 0;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const { first, last } = attempt < highAttempts ? HIGH : LOW;
    const base = randomInt(first, last + 1 - Math.max(...offsets));
    if (await reserve(offsets.map((offset) => base + offset))) return base;
  }
  throw new Error(`found no free ports in ${ATTEMPTS} attempts`);
}

/** Reserves all of these ports until this process exits, or none if one is reserved or in use. */
export async function reserve(ports: readonly number[]): Promise<boolean> {
  const locks: Socket[] = [];
  for (const port of ports) {
    const socket = await lock(port);
    if (socket !== undefined) locks.push(socket);
    if (socket === undefined || !(await isFree(port))) {
      for (const each of locks) each.close();
      return false;
    }
  }
  return true;
}

function isHighRangeUsable(): boolean {
  if (!existsSync(EPHEMERAL_RANGE)) return false;
  return Number(readFileSync(EPHEMERAL_RANGE, "utf8").trim().split(/\s+/)[1]) < HIGH.first;
}

function lock(port: number): Promise<Socket | undefined> {
  return new Promise((resolve, reject) => {
    const socket = createSocket("udp4").unref();
    socket.once("error", (error: NodeJS.ErrnoException) => {
      socket.close();
      if (error.code === "EADDRINUSE") resolve(undefined);
      else reject(error);
    });
    // The same lock as `startTestEnsemble` takes for a low port.
    socket.bind(port % 0x8000, "127.0.0.1", () => resolve(socket));
  });
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once("error", (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE") resolve(false);
      else reject(error);
    });
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
