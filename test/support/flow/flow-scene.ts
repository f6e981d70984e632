import type { Socket } from "node:net";
import { expect } from "vitest";
import type { TcpSocket } from "../../../sim/virtual/tcp/tcp-socket.ts";
import { listenOn } from "../../../sim/virtual/virtual-client-port.ts";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { VirtualNetwork } from "../../../sim/virtual/virtual-network.ts";
import { VirtualClocks, VirtualProcess } from "../../../sim/virtual/virtual-process.ts";
import type { NetLinkHandler, Network } from "../../../src/base/ports.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { Connection } from "../../../src/core/pipeline/connections/connection.ts";
import { parseLimitRules } from "../../../src/core/pipeline/fairness/limit-rules.ts";
import type { LimitOptions } from "../../../src/core/pipeline/server-options.ts";
import { OUTPUT_BYTES_MAX } from "../../../src/protocol/flow-control.ts";
import { WORDS } from "../../../src/proxy/four-letter-words.ts";
import { SessionProxy } from "../../../src/proxy/proxy.ts";
import type { ServerLink } from "../../../src/proxy/server-dialer.ts";
import { ConnectionAdmission } from "../../../src/transport/admission/connection-admission.ts";
import { BacklogBudget } from "../../../src/transport/client-port/backlog-budget.ts";
import {
  ClientConnection,
  type ListenerContext,
} from "../../../src/transport/client-port/client-connection.ts";
import type { ClientSocket, DeliveringSocket } from "../../../src/transport/client-port/client-socket.ts";
import { EncryptedSocket } from "../../../src/transport/client-port/encrypted-socket.ts";
import type { LinkHandler } from "../../../src/transport/dialling/socket-link.ts";
import { Channel, readBatch } from "../../../src/transport/io-threads/channel.ts";
import { SocketRelay } from "../../../src/transport/io-threads/socket-relay.ts";
import { ThreadLink } from "../../../src/transport/io-threads/thread-link.ts";
import { SharedReader } from "../../../src/transport/sockets/accepted-socket.ts";
import { override } from "../override.ts";
import { create } from "../wire/requests.ts";
import { FlowClient } from "./flow-client.ts";
import { FlowServer } from "./flow-server.ts";

/** The routes with TLS run all code of an encrypted connection except its handshake and its cipher. */
export const ROUTES = ["plain", "TLS", "TLS on a thread", "proxy"] as const;
export type Route = (typeof ROUTES)[number];

const LOG = { debug() {}, info() {}, warn() {}, error() {}, fatal() {} };
const ENCRYPTION = { protocol: "TLSv1.3", cipher: "none", certificate: undefined };
const SERVER = { host: "server", port: 1 };
const PROXY = { host: "proxy", port: 1 };
const FRAME_BYTES_MAX = 2 ** 20;

/** One client and one server, on simulated TCP with a virtual clock. */
export class FlowScene {
  readonly clock: VirtualClock = new VirtualClock();
  readonly network: VirtualNetwork = new VirtualNetwork({
    clock: this.clock,
    rng: createPrng(1),
    delayMsMax: 0,
    giveUpMs: 900_000,
  });
  /** The client's link, which a test may change at any time. */
  readonly link = { bytesPerMs: 100_000, sendBufferBytes: 400_000, receiveBufferBytes: 32_000 };
  /** While `round` is set, the server behaves as if many clients were connecting. */
  readonly admission = override(new ConnectionAdmission(this.clock), { enqueue() {} });
  readonly server: FlowServer;
  proxyBacklogBytesMax: number = Number.POSITIVE_INFINITY;
  outputBytesMax: number = OUTPUT_BYTES_MAX;
  backlogs: BacklogBudget = new BacklogBudget(0);
  proxy!: SessionProxy;
  /** How long a batch takes to or from the I/O thread. */
  channelMs = 1;
  thread!: ThreadLink;
  client!: FlowClient;
  /** The client's connection in the core. */
  connection!: Connection;
  readonly #route: Route;
  #clients: Network | undefined;
  /** The server's end of that connection. */
  #accepted!: TcpSocket;

  constructor(route: Route, limits?: Partial<LimitOptions>) {
    this.#route = route;
    this.server = new FlowServer(this.#process(), limits);
    this.network.machine("client").tcpLimits = this.link;
    this.network.machine("proxy").tcpLimits = { ...this.link };
  }

  /** Connects the client, which sends its handshake. */
  async dial(): Promise<void> {
    await this.#attach("server").listen(SERVER, (link) => this.#accept(link as TcpSocket));
    if (this.#route === "proxy") await this.clock.runUntil(this.#startProxy());
    await this.addClient();
  }

  /** Connects a client that replaces {@link client}. */
  async addClient(): Promise<void> {
    (this.#clients ??= this.#attach("client")).dial(
      { to: this.#route === "proxy" ? PROXY : SERVER, timeoutMs: 100 },
      (link) => (this.client = new FlowClient(link as TcpSocket)),
      expect.fail,
    );
    await this.clock.advance(20);
    this.connection = [...this.server.machine.connections.values()].at(-1)!;
  }

  /** Opens a session that owns `/lock`, whose value has 10 kB. */
  async lock(): Promise<this> {
    await this.dial();
    this.client.send(create("/lock", { data: "x".repeat(10_000), flags: 1 }));
    await this.clock.advance(20);
    expect(this.client.replies).toEqual([1]);
    return this;
  }

  get nowMs(): number {
    return this.clock.now().elapsedMs;
  }

  get hasSession(): boolean {
    return this.server.machine.sessions.get(this.connection.sessionId)?.isClosing === false;
  }

  has(path: string): boolean {
    return this.server.machine.database.tree.lookup(path) >= 0;
  }

  limit(requestsPerSecond: number | undefined): void {
    const rules = requestsPerSecond === undefined ? "" : `address * requests=${requestsPerSecond}`;
    this.server.machine.stats.limitRules = parseLimitRules(rules);
  }

  /** The client's machine neither sends nor acknowledges from now on. */
  killClient(): void {
    this.client.socket.process.kill();
    this.network.powerFailed("client");
  }

  #process(): VirtualProcess {
    return new VirtualProcess(this.clock, new VirtualClocks(this.clock));
  }

  #attach(host: string): Network {
    return this.network.attach(host, this.#process());
  }

  #accept(tcp: TcpSocket): NetLinkHandler {
    const { gateway, timer } = this.server;
    if (this.connection === undefined) this.#accepted = tcp;
    const { backlogs } = this;
    const context: ListenerContext = {
      handler: gateway,
      reader: new SharedReader(),
      timer,
      log: LOG,
      frameBytesMax: FRAME_BYTES_MAX,
      outputBytesMax: this.outputBytesMax,
      words: WORDS,
      backlogs,
      admission: this.admission,
      unacknowledged: (_, report) => timer.after(1, () => report(tcp.unacknowledgedBytes)),
    };
    const resume = tcp.resume.bind(tcp);
    // The connection requires a `net.Socket`, which cannot run on the virtual network.
    const virtual: ClientSocket = Object.assign(tcp, { resume: () => resume() ?? tcp });
    const plain = virtual as Socket;
    const encryption = this.#route.startsWith("TLS") ? ENCRYPTION : undefined;
    // Like a cipher, an idle socket has finished with the memory of a write when the call returns.
    if (encryption) {
      const writev = tcp._writev.bind(tcp);
      tcp._write = (chunk, _, done) => writev([{ chunk: Buffer.from(chunk) }], done);
    }
    const secure = encryption && new EncryptedSocket(plain, backlogs.copies, plain);
    const socket = this.#route === "TLS on a thread" ? this.#relay(secure!, backlogs) : (secure ?? plain);
    gateway.opened(
      new ClientConnection(gateway.nextConnectionId(), socket, "127.0.0.1", context, encryption),
    );
    return { received: (bytes) => tcp.emit("data", bytes), closed: () => tcp.emit("close") };
  }

  #relay(socket: DeliveringSocket, budget: BacklogBudget): DeliveringSocket {
    const portsTo = (other: () => SocketRelay | ThreadLink) => ({
      soon: (callback: () => void) => this.clock.soon(callback),
      post: (batch: ArrayBuffer) =>
        this.clock.after(this.channelMs, () => readBatch(batch, (...record) => other().handle(...record))),
    });
    const relay: SocketRelay = new SocketRelay(new Channel(portsTo(() => link)), this.clock);
    const link: ThreadLink = new ThreadLink(
      portsTo(() => relay),
      budget,
    );
    this.thread = link;
    relay.add(1, (onBytes) => socket.deliverTo(onBytes, () => {}));
    return link.open(1, 0, true);
  }

  #startProxy(): Promise<void> {
    const network = this.#attach("proxy");
    const process = this.#process();
    this.proxy = new SessionProxy(
      {
        servers: [SERVER],
        listen: PROXY,
        credentials: {},
        followsMembership: false,
        lendsSasl: false,
        hidesClientAddresses: false,
        connectionsMax: 10,
        backlogBytesMax: this.proxyBacklogBytesMax,
        requestBytesMax: this.proxyBacklogBytesMax,
        frameBytesMax: FRAME_BYTES_MAX,
      },
      {
        clock: process,
        timer: process,
        rng: createPrng(1),
        log: LOG,
        listen: listenOn(network),
        nextTick: (callback) => process.soon(callback),
        dial: (_, handler) => dialServer(network, handler),
        kernelQueues: async () => this.#accepted.peer.kernel,
      },
    );
    return this.proxy.start();
  }
}

function dialServer(network: Network, handler: LinkHandler): ServerLink {
  let socket: TcpSocket | undefined;
  let isPaused = false;
  let isClosed = false;
  let receivedBytes = 0;
  const received = (bytes: Uint8Array): void => {
    receivedBytes += bytes.length;
    if (!isClosed) handler.received(bytes);
  };
  let ended = (): void => {};
  const closed = (message: string): void => (isClosed ? ended() : handler.closed({ kind: "lost", message }));
  const cancel = network.dial(
    { to: SERVER, timeoutMs: 100 },
    (link) => {
      socket = link as TcpSocket;
      handler.opened();
      return { received, closed };
    },
    closed,
  );
  return {
    get isPaused() {
      return isPaused;
    },
    get outputBytes() {
      return socket?.writableLength ?? 0;
    },
    get receivedBytes() {
      return receivedBytes;
    },
    endpoints: [0, SERVER.host, SERVER.port],
    write: (bytes) => socket?.write(bytes),
    whenDrained: (callback) => socket?.whenDrained(callback),
    pause() {
      isPaused = true;
      socket?.pause();
    },
    resume() {
      isPaused = false;
      socket?.resume();
    },
    shutDown() {
      isClosed = true;
      socket?.resume();
      socket?.end();
      return new Promise((resolve) => (ended = resolve));
    },
    close() {
      if (isClosed) return;
      isClosed = true;
      cancel();
      socket?.close();
    },
  };
}
