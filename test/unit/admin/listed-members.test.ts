import { expect, test } from "vitest";
import { listedMembers } from "../../../src/admin/listed-members.ts";
import type { ServerSpec } from "../../../src/core/quorum/membership.ts";

test.each([
  ["a", "b", "c", "a"],
  [undefined, "b", "c", "b"],
  ["0.0.0.0", "b", "c", "b"],
  ["::", "0:0:0:0:0:0:0:0", "c", "c"],
  [undefined, undefined, "0.0.0.0", null],
])(
  "a member with the client host %s, the TLS host %s and the peer host %s is listed at %s",
  (plain, secure, peer, host) => {
    const server: ServerSpec = {
      id: 0,
      peerType: "participant",
      addresses: [{ host: peer, quorumPort: 3, electionPort: 4 }],
      client: plain ? { host: plain, port: 1 } : null,
      secureClient: secure ? { host: secure, port: 2 } : null,
    };
    expect(listedMembers([server])).toEqual([
      { id: 0, host, port: plain ? 1 : null, securePort: secure ? 2 : null },
    ]);
  },
);
