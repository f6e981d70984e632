/** A configured server, and the two ways to query it. Each rejects if that way is unavailable. */
export interface Member {
  readonly name: string;
  readonly address: string;
  readonly serverId: number | undefined;
  readonly dashboardUrl?: string | undefined;
  /** The flags with which a command reaches it, as text for a shell. */
  readonly commandFlags?: string | undefined;
  /** True if another member queries it. Members need not be able to reach each other's client and admin ports. */
  readonly isPeer?: boolean;
  /** True if its address comes from a member that has located all others. Behind a tunnel, it does not work. */
  readonly isDiscovered?: boolean;
  /** Runs a command of its AdminServer and resolves with the JSON text. */
  command(command: string): Promise<string>;
  word(word: string): Promise<string>;
}

/** The port for this kind of query is not known, so nothing was sent. */
export class NoEndpointError extends Error {}

/** The AdminServer listens only on another machine's loopback interface, and this login may not use it from here. */
export class LoopbackOnlyError extends NoEndpointError {}
