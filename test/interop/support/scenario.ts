import type { ServerProcess } from "../../support/servers/server-process.ts";
import { type HandshakeOptions, RawConnection } from "../../support/wire/raw-connection.ts";
import { closeSession } from "../../support/wire/requests.ts";
import { ScenarioClient } from "../../support/wire/scenario-client.ts";
import { Transcript, type TranscriptStep } from "../../support/wire/transcript.ts";
import { ScenarioDriver } from "./scenario-driver.ts";

/** The context of a scenario: its own znode `/t`, and any number of clients. */
export interface ScenarioContext {
  readonly subject: ServerProcess;
  readonly transcript: Transcript;
  /** A client with a fresh session. */
  connect(name: string, options?: HandshakeOptions): Promise<ScenarioClient>;
  /** A client whose handshake has not been sent yet. */
  open(name: string): Promise<ScenarioClient>;
}

export interface Scenario {
  readonly name: string;
  readonly run: (context: ScenarioContext) => Promise<void>;
}

export function scenario(name: string, run: (context: ScenarioContext) => Promise<void>): Scenario {
  return { name, run };
}

async function endSession(client: ScenarioClient): Promise<void> {
  if (client.sessionId === 0n || client.isSessionClosed) {
    client.connection.destroy();
    return;
  }
  if (client.connection.isClosed) await client.reconnect();
  await client.call(closeSession);
  client.connection.destroy();
}

/**
 * Runs one scenario on one server, restores the server's state, and returns what its clients saw.
 * @param port where its clients connect
 */
export async function runScenario(
  each: Scenario,
  subject: ServerProcess,
  port = subject.port,
): Promise<readonly TranscriptStep[]> {
  const driver = await ScenarioDriver.enter(subject.port);
  await driver.prepare();
  const transcript = new Transcript(await driver.lastZxid());
  const clients: ScenarioClient[] = [];
  const open = async (name: string): Promise<ScenarioClient> => {
    const client = new ScenarioClient(name, transcript, port, await RawConnection.open(port));
    clients.push(client);
    return client;
  };
  const connect = async (name: string, options: HandshakeOptions = {}): Promise<ScenarioClient> => {
    const client = await open(name);
    await client.handshake(options);
    return client;
  };
  try {
    await each.run({ subject, transcript, open, connect });
    return [...transcript.steps];
  } finally {
    for (const client of clients) await endSession(client);
    await driver.clear();
    await driver.leave();
  }
}
