import type { ScriptedCluster } from "../../../sim/damage/scripted-cluster.ts";
import { dialOn } from "../../../sim/virtual/virtual-client-port.ts";
import { VirtualClocks, VirtualProcess } from "../../../sim/virtual/virtual-process.ts";
import { CLIENT_PORT, hostOf } from "../../../sim/world.ts";
import type { ClientLink, ClientLinkHandler } from "../../../src/client/client-ports.ts";
import type { DialTarget } from "../../../src/client/machine/server-list.ts";
import { MovingLink } from "../../../src/client/move/moving-link.ts";
import { FrameReader } from "../../../src/protocol/frame.ts";
import { decodeConnectResponse, encodeConnectRequest } from "../../../src/protocol/handshake.ts";
import { JuteReader } from "../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../src/protocol/jute-writer.ts";
import { MOVE_XID, MoveNotice, writeMoveNotice } from "../../../src/protocol/move-wire.ts";
import { Xid } from "../../../src/protocol/opcode.ts";
import { OPERATIONS, type OperationName } from "../../../src/protocol/operations/index.ts";
import type { Codec } from "../../../src/protocol/record.ts";
import { NO_SESSION } from "../../../src/protocol/session-id.ts";
import { ZXID_ZERO } from "../../../src/protocol/zxid.ts";

let applications = 0;

export const targetOf = (sid: number): DialTarget => ({ host: hostOf(sid), port: CLIENT_PORT });

/** Splits bytes into payloads, without those of the extension. */
export function framesOf(chunks: readonly Uint8Array[]): Buffer[] {
  const reader = new FrameReader();
  reader.push(Buffer.concat(chunks));
  const frames: Buffer[] = [];
  for (let frame = reader.next(); frame !== undefined; frame = reader.next())
    if (frame.readInt32BE(0) !== MOVE_XID) frames.push(frame);
  return frames;
}

interface ServerSide {
  readonly link: ClientLink;
  readonly handler: ClientLinkHandler;
}

/** An application that speaks the plain protocol through a `MovingLink`, as it would through the proxy. */
export class RelayedApplication {
  readonly name = `a${++applications}`;
  readonly link: MovingLink<ClientLink & ServerSide>;
  readonly movedTo: string[] = [];
  /** Everything that has been sent to any server. */
  readonly sent: Uint8Array[] = [];
  /** Why the application has seen a connection loss. */
  loss: string | undefined;
  xid = 0;
  /** What the server has sent since {@link withhold}, and the link has not seen. */
  withheld: Uint8Array[] | undefined;
  #received: Uint8Array[] = [];
  #server: ServerSide | undefined;

  constructor(cluster: ScriptedCluster, sids: readonly number[], resumed?: RelayedApplication["session"]) {
    const process = new VirtualProcess(cluster.clock, new VirtualClocks(cluster.clock, { rate: 1 }));
    const dialNetwork = dialOn(cluster.network.attach(this.name, process));
    const dial = (server: DialTarget, handler: ClientLinkHandler) => {
      const link = dialNetwork(server, {
        ...handler,
        received: (bytes) =>
          this.withheld ? this.withheld.push(Buffer.from(bytes)) : handler.received(bytes),
        closed: (failure) => this.withheld || handler.closed(failure),
      });
      const write = (bytes: Uint8Array): void => {
        this.sent.push(bytes);
        link.write(bytes);
      };
      return { write, close: () => link.close(), link, handler };
    };
    const limits = { requestBytesMax: 2 ** 24, replyBytesMax: 2 ** 24, watchBytesMax: 2 ** 24 };
    const servers = sids.map(targetOf);
    this.link = new MovingLink(
      {
        server: servers[0]!,
        servers: () => servers,
        isProxied: true,
        isReadingPaused: () => this.withheld !== undefined,
        ...limits,
      },
      { clock: process, timer: process, dial },
      {
        opened() {},
        using: (_, server) => (this.#server = server),
        received: (bytes) => this.#received.push(Buffer.from(bytes)),
        closed: ({ message }) => (this.loss = message),
        moved: ({ host }) => this.movedTo.push(host),
      },
    );
    const { sessionId, passwd } = resumed ?? { sessionId: NO_SESSION, passwd: new Uint8Array(16) };
    this.#write(
      encodeConnectRequest({
        protocolVersion: 0,
        lastZxidSeen: 0,
        timeOut: 4000,
        sessionId,
        passwd,
        readOnly: false,
      }),
    );
  }

  get session(): ReturnType<typeof decodeConnectResponse>["record"] {
    return decodeConnectResponse(framesOf(this.#received)[0]!).record;
  }

  /** The replies and events that the application has received. */
  get frames(): Buffer[] {
    return framesOf(this.#received).slice(1);
  }

  /** The watch events, each as its type number and path. */
  get events(): string[] {
    return this.frames
      .filter((frame) => frame.readInt32BE(0) === Xid.notification)
      .map((frame) => `${frame.readInt32BE(16)} ${new JuteReader(frame.subarray(24)).readString()}`);
  }

  /** The error code of the reply with this xid, if it has arrived. */
  errOf(xid: number): number | undefined {
    return this.frames.find((frame) => frame.readInt32BE(0) === xid)?.readInt32BE(12);
  }

  /** Sends a request and returns its xid. */
  send(name: OperationName, record?: object, xid = (this.xid = (this.xid % 0x7fff_ffff) + 1)): number {
    const writer = new JuteWriter();
    writer.writeInt(xid);
    writer.writeInt(OPERATIONS[name].opcode);
    (OPERATIONS[name].request as Codec<unknown> | null)?.write(writer, record);
    this.#write(writer.bytes());
    return xid;
  }

  #write(payload: Uint8Array): void {
    const writer = new JuteWriter();
    writer.writeBuffer(payload);
    this.link.write(writer.bytes());
  }

  /** Acts as if the server had announced its stop. */
  askToLeave(): void {
    const writer = new JuteWriter();
    writeMoveNotice(writer, MoveNotice.leave, ZXID_ZERO, 0);
    this.#server!.handler.received(writer.bytes());
  }

  /** Keeps what the server sends from now on from the link. */
  withhold(): void {
    this.withheld = [];
  }

  /** Breaks the connection after this many of the withheld bytes. */
  breakAfter(bytes = 0): void {
    const { link, handler } = this.#server!;
    const delivered = Buffer.concat(this.withheld ?? []).subarray(0, bytes);
    this.withheld = undefined;
    link.close();
    if (delivered.length > 0) handler.received(delivered);
    handler.closed({ kind: "lost", message: "broke" });
  }
}
