import { expect, test } from "vitest";
import { connect } from "../../../src/client/index.ts";
import { secureServer, testCa } from "../../support/security/secure-server.ts";
import { inProcessProxy } from "../../support/servers/in-process-proxy.ts";

const TRUST = "zookeeper.client.secure=true\nzookeeper.ssl.trustStore.location=CA\n";
const IDENTITY = `${TRUST}zookeeper.ssl.keyStore.location=KEY\n`;

/** A proxy with these client properties, in front of a port that accepts connections with and without TLS. */
async function proxyWith(properties: string) {
  const { plain, write } = await secureServer({ "client.portUnification": "true", "ssl.clientAuth": "want" });
  const files: Record<string, string> = {
    CA: write("ca", testCa.pem),
    KEY: write("key", testCa.issue("app")),
  };
  const configure = (text: string) =>
    write(
      "properties",
      text.replace(/CA|KEY/g, (name) => files[name]!),
    );
  const proxy = await inProcessProxy(plain, { clientConfiguration: configure(properties) });
  return {
    write,
    log: proxy.log,
    async reload(text: string) {
      configure(text);
      await proxy.reload();
    },
    async lendsCertificate() {
      await using zk = await connect(proxy.address);
      return JSON.stringify(await zk.whoAmI()).includes("CN=app");
    },
  };
}

test.each([
  ["its key store", TRUST],
  ["TLS", "zookeeper.client.secure=false\n"],
])("a running proxy stops using %s once its properties say so", async (_, properties) => {
  const proxy = await proxyWith(IDENTITY);
  expect(await proxy.lendsCertificate()).toBe(true);
  await proxy.reload(properties);
  expect(await proxy.lendsCertificate()).toBe(false);
});

test("a running proxy turns TLS on only once its files can be used", async () => {
  const proxy = await proxyWith("");
  proxy.write("key", "half a file");
  await proxy.reload(IDENTITY);
  expect(proxy.log.messages("warn").join()).toContain("stay in use");
  expect(await proxy.lendsCertificate()).toBe(false);
  proxy.write("key", testCa.issue("app"));
  await proxy.reload(IDENTITY);
  expect(await proxy.lendsCertificate()).toBe(true);
});
