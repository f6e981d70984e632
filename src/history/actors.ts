/** The user of a session, according to the audit trail. */
export interface Actor {
  readonly users: string[];
  readonly addresses: string[];
  /** The latest name that the client has given itself. */
  clientName?: string;
}

const AUDITED = /\bsession=(0x[0-9a-f]+)(?:\tuser=([^\t]*))?(?:\tip=([^\t]*))?\toperation=(\w+)/;
const NAMED = /\tresult=\w+\tclient=([^\t]+)$/;

/** Collects the users and addresses of sessions from the lines of audit logs, ours or Apache's. */
export class Actors {
  readonly #bySession = new Map<string, Actor>();

  /** The number of known sessions. */
  get size(): number {
    return this.#bySession.size;
  }

  /** Reads a line of text or JSON. Lines that are not from the audit log are ignored. */
  read(line: string): void {
    const [, session, names = "", address, operation] = AUDITED.exec(messageOf(line)) ?? [];
    // When ephemerals are deleted, the line names the account that runs the server.
    if (session === undefined || operation?.startsWith("ephemeral")) return;
    const actor: Actor = this.#bySession.get(session) ?? { users: [], addresses: [] };
    this.#bySession.set(session, actor);
    // A client's address is one of its identities, so it also appears among the names.
    const user = names
      .split(",")
      .filter((name) => name !== address)
      .join(",");
    if (user !== "" && !actor.users.includes(user)) actor.users.push(user);
    if (address && !actor.addresses.includes(address)) actor.addresses.push(address);
    const clientName = NAMED.exec(line)?.[1];
    if (clientName !== undefined) actor.clientName = clientName;
  }

  /** @param session hexadecimal, with `0x` */
  of(session: string): Actor | undefined {
    return this.#bySession.get(session);
  }
}

function messageOf(line: string): string {
  if (!line.startsWith("{") || !line.includes("session=")) return line;
  try {
    const { msg, message } = JSON.parse(line);
    return String(msg ?? message);
  } catch {
    return line;
  }
}
