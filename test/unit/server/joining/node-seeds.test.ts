import { afterEach, expect, test } from "vitest";
import { nodeSeeds } from "../../../../src/server/joining/node-seeds.ts";
import { DEFAULT_TLS_SETTINGS } from "../../../../src/transport/tls/tls-settings.ts";
import { newDisk } from "../../../support/data/storage.ts";
import { joiningConfig } from "../../../support/servers/server-parts.ts";
import { startInProcessServer, stopInProcessServers } from "../../../support/servers/test-server.ts";

afterEach(stopInProcessServers);

test("the credential is read for each connection, and needs a user before its first colon", async () => {
  const [{ port }, disk] = [await startInProcessServer(), newDisk()];
  const seeds = nodeSeeds(joiningConfig({ joining: { authFile: "/conf/auth", authScheme: "digest" } }), disk);
  const open = (text: string) => {
    disk.put("/conf/auth", Buffer.from(text));
    return seeds.connect([`127.0.0.1:${port}`], 30_000, undefined);
  };
  for (const text of ["", "user\r\na:b", ":a:b"])
    await expect(open(text)).rejects.toThrow("must be user:password");
  await (await open("user:a:b\r\n")).close();
});

test.each(["keyStoreLocation", "keyStorePasswordPath", "trustStoreLocation", "trustStorePasswordPath"])(
  "an unreadable %s is reported",
  async (setting) => {
    const { port } = await startInProcessServer();
    const client = { ...DEFAULT_TLS_SETTINGS, [setting]: "/conf/missing" };
    const seeds = nodeSeeds(joiningConfig({ joining: { usesTls: true }, tls: { client } }), newDisk());
    await expect(seeds.status(`127.0.0.1:${port}`, 1000)).rejects.toThrow("/conf/missing");
  },
);
