import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { Xid } from "../../../src/protocol/opcode.ts";
import { handshakeFrame } from "../../../test/support/wire/raw-connection.ts";
import { create, getData, ping } from "../../../test/support/wire/requests.ts";
import { frameOf } from "../../../test/support/wire/scenario-client.ts";

const TIMEOUT_MS = 40_000;
const PING_MS = 2000;
const EPHEMERAL = 1;

/** Clients that go on pinging, but take no replies. */
export class StuckReaders implements Disposable {
  readonly #sockets: Socket[] = [];
  readonly #pinging = setInterval(() => this.#sendAll(frameOf(ping, Xid.ping)), PING_MS);

  /** Opens a session that owns an ephemeral znode at this path. */
  async add(host: string, port: number, path: string): Promise<void> {
    const socket = connect(port, host).on("error", () => {});
    for (const frame of [
      handshakeFrame({ timeoutMs: TIMEOUT_MS }),
      frameOf(create(path, { flags: EPHEMERAL }), 1),
    ]) {
      socket.write(frame);
      await once(socket, "data");
    }
    this.#sockets.push(socket.pause());
  }

  /** Lets each client ask for a value this often. */
  request(path: string, count: number): void {
    this.#sendAll(Buffer.concat(Array.from({ length: count }, (_, n) => frameOf(getData(path), n + 2))));
  }

  [Symbol.dispose](): void {
    clearInterval(this.#pinging);
    for (const socket of this.#sockets) socket.destroy();
  }

  #sendAll(bytes: Uint8Array): void {
    for (const socket of this.#sockets) if (socket.writable) socket.write(bytes);
  }
}
