import { describe, expect, test } from "vitest";
import {
  type ServerKind,
  type ServerProcess,
  type ServerProcessOptions,
  startServerProcess,
} from "../../support/servers/server-process.ts";
import { handshakeFrame, RawConnection } from "../../support/wire/raw-connection.ts";
import { SUBJECT } from "../support/suite.ts";

const KINDS: readonly ServerKind[] = [...new Set<ServerKind>([SUBJECT, "apache-3.8", "apache-3.9"])];

async function onEach<T>(
  options: ServerProcessOptions,
  act: (subject: ServerProcess) => Promise<T>,
): Promise<Map<ServerKind, T>> {
  const seen = new Map<ServerKind, T>();
  for (const kind of KINDS) {
    const subject = await startServerProcess(kind, options);
    try {
      seen.set(kind, await act(subject));
    } finally {
      await subject.dispose();
    }
  }
  return seen;
}

/** A connection, or undefined if the server reset it while connecting. */
async function tryOpen(port: number): Promise<RawConnection | undefined> {
  try {
    return await RawConnection.open(port);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? "";
    if (code === "ECONNRESET" || code === "EPIPE") return undefined;
    throw error;
  }
}

async function handshake(connection: RawConnection | undefined): Promise<string> {
  if (connection === undefined) return "closed";
  connection.send(handshakeFrame({}));
  const answer = await connection.next();
  return typeof answer === "string" ? answer : "accepted";
}

/**
 * Opens connections sequentially, and returns for each whether the handshake got a response. It then closes the first,
 * and waits until a new connection has the outcome `afterClose`.
 */
async function connectMany(port: number, count: number, afterClose = "accepted"): Promise<string[]> {
  const connections: RawConnection[] = [];
  const answers: string[] = [];
  for (let i = 0; i < count; i++) {
    const connection = await tryOpen(port);
    if (connection !== undefined) connections.push(connection);
    answers.push(await handshake(connection));
  }
  connections[0]!.destroy();
  const tryAgain = async (): Promise<string> => {
    const late = await tryOpen(port);
    return handshake(late).finally(() => late?.destroy());
  };
  // The server detects the close in its event loop, which a ping on another connection lets run.
  connections[1]!.send(Buffer.from("00000008fffffffe0000000b", "hex"));
  await connections[1]!.next();
  await expect.poll(tryAgain, { timeout: 10_000 }).toBe(afterClose);
  for (const connection of connections) connection.destroy();
  return answers;
}

describe("limits on connections (client-protocol 7.5)", () => {
  test("maxClientCnxns: an excess connection is closed on accept, and closing one frees its slot", async () => {
    const seen = await onEach({ config: { maxClientCnxns: 3 } }, (subject) => connectMany(subject.port, 5));
    for (const answers of seen.values()) {
      expect(answers).toEqual(["accepted", "accepted", "accepted", "closed", "closed"]);
    }
  });

  test("maxCnxns limits the whole server", async () => {
    const seen = await onEach({ config: { maxCnxns: 2 } }, (subject) => connectMany(subject.port, 3));
    for (const answers of seen.values()) {
      expect(answers).toEqual(["accepted", "accepted", "closed"]);
    }
  });

  test("maxClientCnxns=0 sets no limit", async () => {
    const seen = await onEach({ config: { maxClientCnxns: 0 } }, (subject) => connectMany(subject.port, 80));
    for (const answers of seen.values()) expect(new Set(answers.slice(0, 80))).toEqual(new Set(["accepted"]));
  });

  test("the default is 60 for one address", async () => {
    const seen = await onEach({}, (subject) => connectMany(subject.port, 62));
    for (const answers of seen.values()) {
      expect(answers.slice(0, 60)).toEqual(Array.from({ length: 60 }, () => "accepted"));
      expect(answers.slice(60, 62)).toEqual(["closed", "closed"]);
    }
  });

  test("the token bucket rejects a connection without a response", async () => {
    const config = { connection_throttle_tokens: 2, connection_throttle_fill_time: 1_000_000 };
    const seen = await onEach({ config }, (subject) => connectMany(subject.port, 4, "closed"));
    for (const answers of seen.values()) {
      expect(answers).toEqual(["accepted", "accepted", "closed", "closed"]);
    }
  });
});
