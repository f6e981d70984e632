import type { NetLink, NetLinkHandler, Rng } from "../../src/base/ports.ts";
import type { VirtualClock } from "./virtual-clock.ts";
import type { VirtualPath } from "./virtual-path.ts";
import type { VirtualProcess } from "./virtual-process.ts";

/** The endpoints of a connection. */
export interface LinkEndpoints {
  /** Connections are numbered from 1 in the order in which they were opened. */
  readonly id: number;
  /** Machine that dialed. */
  readonly from: string;
  /** Machine and port that were dialed. */
  readonly to: string;
  readonly port: number;
}

/** Observes network traffic without changing it. */
export interface NetworkTap {
  opened?(connection: LinkEndpoints): void;
  /** Called for each write by either side. */
  wrote?(connection: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void;
  /** Called when bytes reach the other process. `bytes` is valid only during the call. */
  delivered?(connection: LinkEndpoints, byDialer: boolean, bytes: Uint8Array): void;
  /** Called when one side has closed or lost the connection. */
  closed?(connection: LinkEndpoints, atDialer: boolean): void;
}

export interface ConnectionOptions {
  readonly info: LinkEndpoints;
  readonly clock: VirtualClock;
  readonly rng: Rng;
  readonly tap: NetworkTap;
  readonly giveUpMs: number;
  /** The path from the dialer to the acceptor, and the return path. */
  readonly paths: readonly [VirtualPath, VirtualPath];
  readonly processes: readonly [VirtualProcess, VirtualProcess];
}

/** One end of a connection, with the faults that the network can inflict on it. */
export interface ConnectionEnd extends NetLink {
  readonly isGone: boolean;
  /** The bytes in the kernel's send buffer. */
  readonly unacknowledgedBytes: number;
  /** Joins it to the other end, which has the same class. */
  attach(peer: this): void;
  /** Attaches the process's handler. Called once, before any data arrives. */
  adopt(handler: NetLinkHandler): void;
  /** Closes the link as the operating system does when its process exits. */
  processEnded(): void;
  /** Drops the link after a power failure, without notifying the peer. */
  powerFailed(): void;
  /** Called when the operating system detects that the connection is broken. */
  break(reason: string): void;
  /** Retransmits pending data after a cut path has been restored. */
  sendAgain(): void;
}

/** The address of the other end. */
export function remoteOf(
  { id, from, to, port }: LinkEndpoints,
  isDialer: boolean,
): { host: string; port: number } {
  return isDialer ? { host: to, port } : { host: from, port: 32768 + (id % 28000) };
}
