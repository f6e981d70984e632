import { randomInt } from "node:crypto";
import { createSocket, type Socket } from "node:dgram";
import type { NetLinkHandler } from "../base/ports.ts";
import { createNodeNetwork } from "../transport/server-links/node-network.ts";

const IGNORED: NetLinkHandler = { received() {}, closed() {} };
const HOST = "127.0.0.1";

/**
 * These ports lie below the ephemeral range, so the operating system will not assign one to another socket before its
 * server starts or while that server is stopped.
 */
const FIRST = 10_000;
const LAST = 32_767;

/** After this many attempts, the cause of a failure is unlikely to be a port in use. */
const TRIES_MAX = 1_000;

/** Free TCP ports on 127.0.0.1, which no other test ensemble takes until they are released. */
export interface ReservedPorts {
  readonly ports: readonly number[];
  release(): Promise<void>;
}

/**
 * Reserves `count` ports, because an ensemble's servers must know each other's in advance. The UDP port of the same
 * number is the lock, so a reservation also holds against other processes, and ends with this one.
 */
export async function reservePorts(
  count: number,
  pick: () => number = () => randomInt(FIRST, LAST + 1),
): Promise<ReservedPorts> {
  const network = createNodeNetwork();
  const locks = new Map<number, Socket | undefined>();
  const release = async (): Promise<void> => {
    const sockets = [...locks.values()];
    locks.clear();
    await Promise.all(sockets.map(unlock));
  };
  for (let tries = 0; locks.size < count; tries++) {
    const port = pick();
    if (locks.has(port)) continue;
    let socket: Socket | undefined;
    try {
      socket = await lock(port);
      await (await network.listen({ host: HOST, port }, () => IGNORED)).close();
      locks.set(port, socket);
    } catch (error) {
      await unlock(socket);
      if (tries < TRIES_MAX) continue;
      await release();
      throw error;
    }
  }
  return { ports: [...locks.keys()], release };
}

/** Rejects if the port is locked. Resolves with undefined where a sandbox forbids UDP: the port is then only probed. */
function lock(port: number): Promise<Socket | undefined> {
  return new Promise((resolve, reject) => {
    const socket = createSocket("udp4").unref();
    socket.once("error", (error: NodeJS.ErrnoException) => {
      socket.close();
      if (error.code === "EADDRINUSE") reject(error);
      else resolve(undefined);
    });
    socket.bind({ port, address: HOST, exclusive: true }, () => resolve(socket));
  });
}

function unlock(socket: Socket | undefined): Promise<void> {
  return new Promise((resolve) => (socket === undefined ? resolve() : socket.close(resolve)));
}
