import type { Client } from "../../client/client.ts";
import { parseConnectString } from "../../client/connect-string.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { CliError } from "../frame/cli-error.ts";

/**
 * Returns a warning if this machine's clock is far from that of the client's server. A command calls it before it turns
 * a duration into a time, because the servers compare that time with their own. It never rejects, and has no warning
 * if the client is not connected or the server does not report its time.
 */
export async function clockWarning(
  { server }: Pick<Client, "server">,
  { tls }: Pick<ConnectOptions, "tls">,
): Promise<string | undefined> {
  if (server === undefined) return undefined;
  const [{ clockDifferenceText, readClockOffset }, { memberAt }] = await Promise.all([
    import("../../monitor/clock-offset.ts"),
    import("../../monitor/remote-member.ts"),
  ]);
  const address = parseConnectString(server).servers[0]!;
  const offset = await readClockOffset(memberAt({ ...address, adminUrl: undefined }, { tls }));
  const difference = offset && clockDifferenceText({ minMs: 0, maxMs: 0 }, offset);
  return (
    difference &&
    `This machine's clock is ${difference} that of ${server}. Durations count from this machine's time, so they are wrong by that much.`
  );
}

/** What a command does with a time that it has taken from this machine's clock. */
export interface ClockUse {
  readonly changesData: boolean;
}

/** The refusal of a command that would change data by a wrong time. @param warning says how the clocks differ */
export function wrongClock(warning: string): CliError {
  return new CliError(`${warning} Nothing was changed. Correct the clock first.`);
}
