/** A configured server, and the two ways to query it. Each rejects if that way is unavailable. */
export interface Member {
  readonly name: string;
  readonly address: string;
  readonly serverId: number | undefined;
  readonly dashboardUrl?: string | undefined;
  /** Runs a command of its AdminServer and resolves with the JSON text. */
  command(command: string): Promise<string>;
  word(word: string): Promise<string>;
}
