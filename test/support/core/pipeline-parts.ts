import { createPrng } from "../../../src/base/prng.ts";
import { operationOf } from "../../../src/core/operations/index.ts";
import type { QueuedOperation } from "../../../src/core/operations/operation.ts";
import { Connection, Request } from "../../../src/core/pipeline/connections/connection.ts";
import { Context } from "../../../src/core/pipeline/context.ts";
import type { MachineOptions } from "../../../src/core/pipeline/machine-options.ts";
import type { ServerMachine } from "../../../src/core/pipeline/server-machine.ts";
import { int } from "../../../src/protocol/record.ts";
import { newDatabase } from "../data/tree.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";
import { CoreHarness, encode } from "./core-harness.ts";
import { serverOptions } from "./server-options.ts";

/** The shared parts of a server without its stages, for a test of one part. Its clock starts at 0. */
export function newContext(options: Partial<MachineOptions> = {}): Context {
  const startedAt = { elapsedMs: 0, wallMs: 0 };
  return new Context({
    server: serverOptions(),
    database: newDatabase(),
    rng: createPrng(1),
    startedAt,
    ...options,
  });
}

/** An established connection whose session has a timeout of 12 s. */
export function openConnection({ connections, sessions, turn }: Context): Connection {
  const session = sessions.create(12_000, false, turn.elapsedMs);
  session.connection = sessions.globalCount;
  connections.open({
    kind: "connectionOpened",
    connection: session.connection,
    peerAddress: "192.0.2.1",
    peerPort: 1,
    isSecure: false,
  });
  return Object.assign(connections.byId.get(session.connection)!, {
    phase: "open" as const,
    session,
    silenceLimitMs: session.timeoutMs,
  });
}

/** A request with xid 1 that arrived at time 0. */
export function requestOf(
  { op, body }: { op: number; body: Uint8Array },
  connection: Connection | null = null,
): Request {
  const frame = Buffer.concat([encode(int, 1, int, op), body]);
  return new Request(
    operationOf(op) as QueuedOperation,
    connection,
    connection?.session ?? null,
    1,
    frame,
    connection?.ids ?? [],
    0,
  );
}

/** A whole server without clients, for a part that calls one. */
export function newMachine(overrides: Overrides<ServerMachine> = {}): ServerMachine {
  return override(new CoreHarness().machine, overrides);
}

/** A connection that no context knows. */
export function newConnection(id: number, overrides: Overrides<Connection> = {}): Connection {
  const peer = { peerAddress: "192.0.2.1", peerPort: 1, isSecure: false };
  return override(new Connection({ kind: "connectionOpened", connection: id, ...peer }, 0, 0), overrides);
}
