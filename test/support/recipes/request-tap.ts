import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { OpCode } from "../../../src/protocol/opcode.ts";

export const REQUEST_FAULTS = ["loseRequest", "loseReply", "endSession"] as const;
export type RequestFault = (typeof REQUEST_FAULTS)[number];

/** A proxy in front of a real server that can break a connection at a chosen request. */
export interface RequestTap extends AsyncDisposable {
  readonly address: string;
  /** Called for each request. `loseReply` and `endSession` let the server execute it first. */
  onRequest: () => RequestFault | undefined;
}

const framed = (frame: Uint8Array): Buffer => {
  const length = Buffer.alloc(4);
  length.writeInt32BE(frame.length);
  return Buffer.concat([length, frame]);
};

function closeSessionAfter(xid: number): Buffer {
  const frame = Buffer.alloc(8);
  frame.writeInt32BE(xid + 1);
  frame.writeInt32BE(OpCode.closeSession, 4);
  return framed(frame);
}

/** @param address a server of the test, as `127.0.0.1:port` */
export async function startRequestTap(address: string): Promise<RequestTap> {
  const sockets = new Set<Socket>();
  const listener = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: "127.0.0.1", port: Number(address.split(":")[1]), noDelay: true });
    const cut = (): void => {
      for (const socket of [client, server]) sockets.delete(socket.destroy());
    };
    for (const socket of [client, server]) sockets.add(socket.on("error", cut).on("close", cut));
    let isBreaking = false;
    let lastXid: number | undefined;
    let requests = 0;
    onFrames(server, (frame) => {
      if (frame.readInt32BE(0) === lastXid) cut();
      else if (!client.destroyed) client.write(framed(frame));
    });
    onFrames(client, (frame) => {
      if (isBreaking) return;
      const xid = frame.readInt32BE(0);
      const fault = requests++ > 0 && xid > 0 ? tap.onRequest() : undefined;
      isBreaking = fault !== undefined;
      if (fault === "loseRequest") return cut();
      if (fault !== undefined) lastXid = xid;
      server.write(framed(frame));
      if (fault !== "endSession") return;
      // The server closes the connection once it has ended the session.
      server.write(closeSessionAfter(xid));
      server.removeAllListeners("data").resume();
    });
  }).listen(0, "127.0.0.1");
  await once(listener, "listening");
  const tap: RequestTap = {
    address: `127.0.0.1:${(listener.address() as AddressInfo).port}`,
    onRequest: () => undefined,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await once(listener.close(), "close");
    },
  };
  return tap;
}

function onFrames(socket: Socket, handle: (frame: Buffer) => void): void {
  const frames = new FrameReader();
  socket.on("data", (bytes: Buffer) => {
    frames.push(bytes);
    for (let frame = frames.next(); frame !== undefined; frame = frames.next()) handle(Buffer.from(frame));
  });
}
