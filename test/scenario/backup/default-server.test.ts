import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { expect, test } from "vitest";
import { localAdmin } from "../../../src/cli/frame/admin-access.ts";
import { freePort } from "../../support/free-port.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

test("the default AdminServer is used only if no server has the default client port", async () => {
  const { server: other } = await startWithAdmin();
  const { server: usual } = await startWithAdmin();
  const { server: withoutAdmin } = await startWithAdmin({ "admin.enableServer": "false" });
  const chosenWith = (port: number) =>
    localAdmin({}, {}, { adminPort: other.adminPort!, server: `127.0.0.1:${port}` });
  expect(await chosenWith(usual.clientPort!)).toBe(`http://127.0.0.1:${usual.adminPort}/commands`);
  expect(await chosenWith(withoutAdmin.clientPort!)).toBeUndefined();
  await using apache = createServer((socket) => socket.resume().end("Zookeeper version: 3.9.7\n"));
  await once(apache.listen(0, "127.0.0.1"), "listening");
  expect(await chosenWith((apache.address() as AddressInfo).port)).toBeUndefined();
  expect(await chosenWith(await freePort())).toBe(`http://127.0.0.1:${other.adminPort}/commands`);
});
