import { connect } from "menagerie";

/** The environment that an example receives from its runner, which is `npm run example -- NAME` or a test. */
export interface ExampleContext {
  /** The connect string. The runner starts its own server unless `--servers` is given. */
  readonly servers: string;
  readonly print: (line: string) => void;
  /** The command-line arguments after the example's name. */
  readonly args: readonly string[];
  /** Aborted when the example should stop, for example on Ctrl-C. */
  readonly signal: AbortSignal;
}

export function text(data: Uint8Array | null): string {
  return new TextDecoder().decode(data ?? new Uint8Array());
}

/**
 * Returns a `catch` handler that turns the expected errors into undefined and rethrows all others. Errors are matched
 * by name (`ClosedError`) or by ZooKeeper code (`NONODE`).
 */
export function unless(...expected: readonly string[]): (error: unknown) => undefined {
  return (error) => {
    const { name, code = name } = error as { readonly name: string; readonly code?: string };
    if (!expected.includes(name) && !expected.includes(code)) throw error;
  };
}

/**
 * Creates an empty znode `/examples/NAME` and returns a connect string with that chroot. It deletes what an earlier run
 * left there, and touches nothing else on the servers.
 */
export async function emptyPlace(servers: string, name: string): Promise<string> {
  const place = `/examples/${name}`;
  await using zk = await connect(servers);
  await zk.deleteAll(place).catch(unless("NONODE"));
  await zk.ensurePath(place);
  return `${servers.replace(/\/$/, "")}${place}`;
}
