import { expect, test } from "vitest";
import { parseMembershipText } from "../../../../src/core/quorum/membership-text.ts";
import { clientPortsIn, encodeClientPorts } from "../../../../src/server/ensemble/client-port-exchange.ts";
import { combinations } from "../../../support/combinations.ts";
import { PLAIN_RULES } from "../../../support/core/membership.ts";
import { newConfig } from "../../../support/servers/server-parts.ts";

function announced(lines: string, clients: object) {
  const membership = parseMembershipText(lines, PLAIN_RULES);
  const payload = encodeClientPorts(newConfig({ clients, files: { serverId: 1 }, ensemble: { membership } }));
  return payload && clientPortsIn(payload);
}

test.each(combinations([null, 2181, 65535], [null, 2281, 32768]))(
  "the ports %s and %s reach a member on the same host",
  (port, securePort) => {
    expect(announced("server.1=a:1:2\nserver.2=a:3:4", { port, securePort })).toEqual(
      (port ?? securePort) ? { port, securePort } : undefined,
    );
  },
);

test.each([
  ["a:1:2;2181", "a", false],
  ["a:1:2;;2281", "a", false],
  ["a:1:2", "b", false],
  ["a:1:2", "127.0.0.2", true],
])("%s, with a peer on %s, announces its ports: %s", (own, host, announces) => {
  expect(announced(`server.1=${own}\nserver.2=${host}:3:4`, { port: 2181 }) !== undefined).toBe(announces);
});
