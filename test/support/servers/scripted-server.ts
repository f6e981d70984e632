import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { writeConnectResponse } from "../../../src/protocol/handshake.ts";
import { Int64 } from "../../../src/protocol/int64.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { frame } from "../clients/wire-client.ts";

/** Answers `srvr` and handshakes. It records all later requests, and the test answers them or not. */
export class ScriptedServer {
  readonly requests: Buffer[] = [];
  /** The connections that have a session. */
  readonly sockets: Socket[] = [];
  /** A silent server accepts connections, like a frozen process, but answers nothing. */
  isSilent = false;
  readonly #all: Socket[] = [];
  readonly #server = createServer((socket) => this.#serve(socket));

  static async start(): Promise<ScriptedServer> {
    const server = new ScriptedServer();
    await once(server.#server.listen(0, "127.0.0.1"), "listening");
    return server;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Sends a successful reply on the latest connection. */
  reply(xid: number, body: Uint8Array = new Uint8Array(0)): void {
    const header = Buffer.alloc(16);
    header.writeInt32BE(xid);
    this.sockets.at(-1)!.write(frame(Buffer.concat([header, body])));
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#all) socket.destroy();
  }

  #serve(socket: Socket): void {
    const frames = new FrameReader(2 ** 30);
    this.#all.push(socket.on("error", () => {}));
    socket.on("data", (bytes: Buffer) => {
      if (this.isSilent) return;
      if (bytes.length === 4 && String(bytes) === "srvr") return void socket.end("Mode: standalone\n");
      frames.push(bytes);
      for (let request = frames.next(); request !== undefined; request = frames.next()) {
        if (this.sockets.includes(socket)) this.requests.push(request);
        else this.#grantSession(socket);
      }
    });
  }

  #grantSession(socket: Socket): void {
    const sessionId = Int64.fromBigInt(BigInt(this.sockets.push(socket)));
    const response = {
      protocolVersion: 0,
      timeOut: 600_000,
      sessionId,
      passwd: new Uint8Array(16),
      readOnly: false,
    };
    const writer = new JuteWriter();
    writeConnectResponse(writer, response, true);
    socket.write(frame(writer.take(0)));
  }
}
