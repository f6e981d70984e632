import { expect, test } from "vitest";
import { sharedAddress } from "../../../../src/core/quorum/shared-address.ts";
import { membershipOf } from "../../../support/zab/ensemble-defaults.ts";

const [FIRST, SECOND] = membershipOf(2).servers;
const SERVER = {
  ...FIRST!,
  addresses: [...FIRST!.addresses, { host: "zk", quorumPort: 1, electionPort: 2 }],
  client: { host: "zk", port: 3 },
  secureClient: { host: "zk", port: 4 },
};

test.each([1, 2, 3, 4])(
  "port %i conflicts with a port of any purpose, in any case of the host name",
  (port) => {
    const other = { ...SECOND!, client: { host: "ZK", port } };
    expect([sharedAddress(SERVER, other), sharedAddress(other, SERVER)]).toEqual([
      `zk:${port}`,
      `zk:${port}`,
    ]);
  },
);
