import { createPrng } from "../../../src/base/prng.ts";
import type { ClientLinkHandler, ClientPorts } from "../../../src/client/client-ports.ts";
import { ConnectResponse } from "../../../src/protocol/records/proto.ts";
import { MachineClient, SESSION_ID, SESSION_PASSWORD } from "./machine-client.ts";

/** Ports whose time and network the test advances manually. */
export class ManualPorts implements ClientPorts {
  nowMs = 0;
  readonly timers = new Map<() => void, number>();
  /** Bytes written on all links. */
  sentBytes = 0;
  readonly dialed: { readonly host: string; readonly handler: ClientLinkHandler; isClosed: boolean }[] = [];
  readonly #soon: (() => void)[] = [];
  readonly clock = { now: () => ({ elapsedMs: this.nowMs, wallMs: 0 }) };
  readonly rng = createPrng(1);
  readonly log = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };
  readonly timer = {
    after: (delayMs: number, callback: () => void) => {
      this.timers.set(callback, this.nowMs + delayMs);
      return () => void this.timers.delete(callback);
    },
    soon: (callback: () => void) => void this.#soon.push(callback),
  };

  dial({ host }: { readonly host: string }, handler: ClientLinkHandler) {
    const link = { host, handler, isClosed: false };
    this.dialed.push(link);
    const close = (): void => {
      link.isClosed = true;
    };
    const write = (bytes: Uint8Array): void => {
      this.sentBytes += bytes.length;
    };
    return { write, close };
  }

  md5(bytes: Uint8Array): Uint8Array {
    return bytes;
  }

  /** Ends the turn. */
  turn(): void {
    for (const callback of this.#soon.splice(0)) callback();
  }

  /** Lets the earliest timer fire. */
  tick(): void {
    const [callback, atMs] = [...this.timers].sort(([, a], [, b]) => a - b)[0]!;
    this.nowMs = atMs;
    this.timers.delete(callback);
    callback();
  }

  /** The server that was dialed last accepts the session. */
  accept({ readOnly = false }: { readonly readOnly?: boolean } = {}): void {
    const { handler } = this.dialed.at(-1)!;
    handler.opened();
    const fields = { protocolVersion: 0, timeOut: 9000, sessionId: SESSION_ID, passwd: SESSION_PASSWORD };
    handler.received(
      new MachineClient().frame((writer) => ConnectResponse.write(writer, { ...fields, readOnly })),
    );
  }
}
