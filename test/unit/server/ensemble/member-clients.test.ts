import { expect, test, vi } from "vitest";
import { parseMembershipText } from "../../../../src/core/quorum/membership-text.ts";
import { moveClientPort } from "../../../../src/server/ensemble/member-clients.ts";
import { serverContext } from "../../../support/servers/server-parts.ts";
import { ENSEMBLE_OPTIONS } from "../../../support/zab/ensemble-defaults.ts";

const membershipWith = (line: string) =>
  parseMembershipText(`${line}\nserver.2=b:1:2;2181`, ENSEMBLE_OPTIONS.rules);

test.each([
  ["server.1=a:1:2;2182", [{ host: null, port: 2182 }]],
  ["server.1=a:1:2;a:2181", [{ host: "a", port: 2181 }]],
  ["server.1=a:3:4;2181", []],
  ["server.1=a:1:2", []],
  ["server.3=c:1:2;2183", []],
])("a reconfig to %s moves the client port of server 1 from 2181 to %j", (line, moves) => {
  const clientsMoved = vi.fn();
  const context = serverContext({ config: { files: { serverId: 1 } }, clientsMoved });
  moveClientPort(context, membershipWith("server.1=a:1:2;2181"), membershipWith(line));
  expect(clientsMoved.mock.calls.flat()).toEqual(moves);
});
