import { expect, test } from "vitest";
import { rejectedClients } from "../../../src/tools/migrate/rejected-clients.ts";
import { directoryWith } from "../../support/cli/directories.ts";
import { startInProcessServer } from "../../support/servers/test-server.ts";

test.each([
  [{}, []],
  [
    { "enforce.auth.enabled": "true", "enforce.auth.schemes": "digest" },
    ["without a login", "without read permission"],
  ],
])("a server with %j rejects the clients %j", async (entries, rejected) => {
  const { server, port } = await startInProcessServer({ ...entries, dataDir: directoryWith() });
  expect(await rejectedClients(`127.0.0.1:${port}`, {}).finally(() => server.close())).toEqual(rejected);
});
