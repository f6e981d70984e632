import { formatAddress } from "../../client/connect-string.ts";
import type { ConnectOptions } from "../../client/options.ts";
import { memberAt } from "../../monitor/remote-member.ts";
import { addressesOf } from "./admin-discovery.ts";

const LOOPBACK = /^(localhost|127(\.\d+){3})$/;

/**
 * Completes the address of one server on this machine to the connect string of its ensemble, if all members are on
 * this machine too. It returns any other connect string as it is, so that no other host is contacted unasked.
 */
export async function withLocalMembers(connectString: string, client: ConnectOptions): Promise<string> {
  const [server, ...others] = addressesOf(connectString);
  if (server === undefined || others.length > 0 || !LOOPBACK.test(server.host)) return connectString;
  const conf = await memberAt({ ...server, adminUrl: undefined }, client)
    .word("conf")
    .catch(() => "");
  const members = [...conf.matchAll(/^server\.\d+=[^;\n]*(?:;(.*):(\d+))?$/gm)].map(
    ([, host = "", port]) => ({
      host,
      port: Number(port),
    }),
  );
  const isLocal = members.every(({ host }) => LOOPBACK.test(host));
  // Through a tunnel or a TLS port, the members' own addresses would lead somewhere else.
  if (!isLocal || !members.some(({ port }) => port === server.port)) return connectString;
  return members.map(formatAddress).join(",") + connectString.replace(/^[^/]*/, "");
}
