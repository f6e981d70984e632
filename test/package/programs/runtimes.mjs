// Runs on Bun and Deno. Arguments: the plain address and the secure address of a server, and then the secure addresses
// of servers with invalid certificates. The last of those is revoked.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import process from "node:process";
import { connect, connectLazily } from "menagerie";
import { Lock } from "menagerie/recipes";
import { startTestEnsemble, startTestServer } from "menagerie/testing";

const [plain, secure, ...invalid] = process.argv.slice(2);

async function use(zk, root) {
  const large = "é".repeat(400_000);
  await zk.create(root, { data: large });
  const replies = await Promise.all(Array.from({ length: 10 }, () => zk.getText(root)));
  assert(replies.every(({ value }) => value === large));
  const { promise: changed, resolve } = Promise.withResolvers();
  await zk.exists(root, { watch: resolve });
  await zk.setJson(root, { pool: 10 });
  assert.equal((await changed).type, "dataChanged");
  await assert.rejects(zk.get(`${root}/nope`), { code: "NONODE" });
  await (await new Lock(zk, `${root}/lock`).acquire()).release();
  await zk.deleteAll(root);
  await zk.close();
  console.log(root);
}

await use(await connect(plain), "/plain");
const ca = readFileSync("ca.pem");
const identity = readFileSync("client.pem");
await use(await connect(secure, { tls: { ca, cert: identity, key: identity } }), "/tls");

async function expectRejection(address, tls) {
  const zk = connectLazily(address, { tls: { ca, cert: identity, key: identity, ...tls } });
  await new Promise((resolve) => {
    const poll = setInterval(() => {
      if (zk.connectionFailures.length === 0 && zk.state !== "connected") return;
      clearInterval(poll);
      resolve();
    }, 10);
  });
  const [failure] = zk.connectionFailures;
  await zk.close();
  assert.equal(failure?.kind, "tls", address);
  return failure.message;
}

await expectRejection(secure, { ca: readFileSync("other-ca.pem") });
assert.match(await expectRejection(invalid.pop(), { crl: readFileSync("crl.pem") }), /revoked|Deno ignores/);
for (const address of invalid) await expectRejection(address, {});

const server = await startTestServer();
await use(await server.connect(), "/server");
await server.restart();
await server.close();
const ensemble = await startTestEnsemble({ size: 3 });
await ensemble.kill(await ensemble.leader());
await ensemble.ready();
await use(await ensemble.connect(), "/ensemble");
await ensemble.close();
