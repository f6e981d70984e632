// The first address of a name refuses connections, and the server listens on the second.

import type { LookupFunction } from "node:net";
import { expect, test } from "vitest";
import { dialOptions } from "../../../src/client/connect.ts";
import { queryOverTls } from "../../../src/transport/dialling/four-letter-client.ts";
import { secureServer, testCa, tlsAs } from "../../support/security/secure-server.ts";
import { TestCa } from "../../support/security/test-ca.ts";

const lookup: LookupFunction = (_name, _options, done) =>
  setImmediate(done, null, [
    { address: "::1", family: 6 },
    { address: "127.0.0.1", family: 4 },
  ]);

test("a TLS client uses the second address, and still verifies the server there", async () => {
  const { server } = await secureServer();
  const to = { host: "localhost", port: server.secureClientPort!, lookup };
  const tls = tlsAs(testCa.issue("client"));
  expect(await queryOverTls({ ...to, tls: dialOptions(tls) }, "ruok", 60_000)).toBe("imok");
  const distrusting = dialOptions({ ...tls, ca: new TestCa("other").pem });
  await expect(queryOverTls({ ...to, tls: distrusting }, "ruok", 60_000)).rejects.toThrow(/trust/);
});
