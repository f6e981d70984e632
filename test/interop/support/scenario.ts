import type { Subject } from "../../support/servers/apache.ts";
import { Actor } from "./actor.ts";
import { type HandshakeOptions, RawConnection } from "./raw-connection.ts";
import { closeSession } from "./requests.ts";
import { ScenarioDriver } from "./scenario-driver.ts";
import { type Step, Transcript } from "./transcript.ts";

/** `super:secret` of the digest scheme: every subject of the differential suite knows it. */
export const SUPER_DIGEST = "super:lK75jTNcA+U9vtVEw5vB51mj/w4=";

/** The context of a scenario: its own znode `/t`, and any number of clients. */
export interface Stage {
  readonly subject: Subject;
  readonly transcript: Transcript;
  /** A client with a fresh session. */
  connect(name: string, options?: HandshakeOptions): Promise<Actor>;
  /** A client whose handshake has not been sent yet. */
  open(name: string): Promise<Actor>;
}

export interface Scenario {
  readonly name: string;
  readonly play: (stage: Stage) => Promise<void>;
}

export function scenario(name: string, play: (stage: Stage) => Promise<void>): Scenario {
  return { name, play };
}

async function endSession(actor: Actor): Promise<void> {
  if (actor.sessionId === 0n || actor.isSessionClosed) {
    actor.connection.destroy();
    return;
  }
  if (actor.connection.isClosed) await actor.reconnect();
  await actor.call(closeSession);
  actor.connection.destroy();
}

/** Runs one scenario on one server, restores the server's state, and returns what its clients saw. */
export async function play(each: Scenario, subject: Subject): Promise<readonly Step[]> {
  const driver = await ScenarioDriver.enter(subject.port);
  await driver.setStage();
  const transcript = new Transcript(await driver.lastZxid());
  const actors: Actor[] = [];
  const open = async (name: string): Promise<Actor> => {
    const actor = new Actor(name, transcript, subject.port, await RawConnection.open(subject.port));
    actors.push(actor);
    return actor;
  };
  const connect = async (name: string, options: HandshakeOptions = {}): Promise<Actor> => {
    const actor = await open(name);
    await actor.handshake(options);
    return actor;
  };
  try {
    await each.play({ subject, transcript, open, connect });
    return [...transcript.steps];
  } finally {
    for (const actor of actors) await endSession(actor);
    await driver.clear();
    await driver.leave();
  }
}
