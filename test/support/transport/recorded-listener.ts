import { RecordLog } from "../../../src/server/logging/line-log.ts";
import type {
  ClientConnection,
  ClientHandler,
} from "../../../src/transport/client-port/client-connection.ts";
import { type ClientListener, listenForClients } from "../../../src/transport/client-port/client-listener.ts";
import { ChangeNotifier } from "../data/changes.ts";

interface Line {
  readonly level: string;
  readonly fields: Record<string, unknown>;
  readonly message: string;
}

/** A listener whose handler records its events, and replies as the test specifies. */
export class Recorder implements ClientHandler {
  readonly connections: ClientConnection[] = [];
  readonly frames: string[] = [];
  readonly commands: string[] = [];
  readonly lines: Line[] = [];
  closedCount = 0;
  rejectedCount = 0;
  onFrame: (connection: ClientConnection, bytes: Buffer) => unknown = () => {};
  readonly #changes = new ChangeNotifier();

  readonly log = new RecordLog(
    "debug",
    ({ level, fields, message }) => void this.lines.push({ level, fields: { ...fields }, message }),
  );

  opened(connection: ClientConnection): void {
    this.connections.push(connection);
    this.#changes.note();
  }
  frame(connection: ClientConnection, bytes: Buffer): void {
    this.frames.push(bytes.toString("latin1"));
    this.onFrame(connection, bytes);
    this.#changes.note();
  }
  command(connection: ClientConnection, word: string, argument: Buffer): void {
    this.commands.push(word + argument.toString("hex"));
    connection.send(Buffer.from(`answer to ${word}`), true);
    this.#changes.note();
  }
  closed(): void {
    this.closedCount++;
    this.#changes.note();
  }

  /** Resolves after the event that made `isDone` true. */
  until(isDone: () => boolean): Promise<void> {
    return this.#changes.until(isDone);
  }

  warnings(): readonly Line[] {
    return this.lines.filter((line) => line.level === "warn");
  }
}

const WORDS = {
  wordOf: (code: number) => ["ruok", "stmk"].find((word) => Buffer.from(word).readInt32BE() === code),
  argumentBytesOf: (word: string) => (word === "stmk" ? 8 : 0),
};

const listeners: ClientListener[] = [];
const recorders: Recorder[] = [];

/** Listens on a free port of loopback until {@link stopListeners} is called. */
export async function listen(options: Partial<Parameters<typeof listenForClients>[0]> = {}) {
  const recorder = new Recorder();
  recorders.push(recorder);
  let id = 0;
  const listener = await listenForClients({
    host: "127.0.0.1",
    port: 0,
    backlog: -1,
    perAddressMax: 0,
    totalMax: 0,
    hasTcpKeepAlive: false,
    nextConnectionId: () => ++id,
    handler: recorder,
    timer: {
      soon: setImmediate,
      after: (delayMs, call) => clearTimeout.bind(null, setTimeout(call, delayMs)),
    },
    log: recorder.log,
    frameBytesMax: 1000,
    words: WORDS,
    rejected: () => recorder.rejectedCount++,
    failed: (error) => {
      throw error;
    },
    ...options,
  });
  listeners.push(listener);
  return { recorder, port: listener.port, listener };
}

export async function stopListeners(): Promise<void> {
  for (const recorder of recorders.splice(0))
    for (const connection of recorder.connections) connection.destroy();
  await Promise.all(listeners.splice(0).map((listener) => listener.stop()));
}
