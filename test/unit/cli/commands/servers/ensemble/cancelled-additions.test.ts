// With the administrator's certificate, `menagerie member` also updates the plan that `apply` continues.
import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../../../../../../src/client/client.ts";
import { parseEnsembleConfig } from "../../../../../../src/client/ensemble-config.ts";
import { settingsOf } from "../../../../../../src/tools/apply/directory/ensemble-plan.ts";
import {
  SETTINGS_FILE,
  savedPlan,
  savePlan,
} from "../../../../../../src/tools/apply/directory/saved-plan.ts";
import { directoryWith } from "../../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../../support/cli/run-menagerie.ts";
import { actionWorld } from "../../../../../support/clients/action-world.ts";
import { statWith } from "../../../../../support/clients/replies.ts";
import { TestCa } from "../../../../../support/security/test-ca.ts";

const HOST = "127.0.0.1";
const CERTIFICATE = "certs/admin/keystore.pem";
const world = actionWorld();
const ca = new TestCa();
afterEach(() => void vi.restoreAllMocks());

/** Puts TLS in front of the test's server, and returns the address. */
async function secureAddress(): Promise<string> {
  const own = ca.issue("server");
  const port = Number(world.server.connectString.split(":").at(-1));
  const relay = createServer({ key: own, cert: own }, (socket) => {
    pipeline(socket, connect(port, HOST), socket, () => {});
  });
  await once(relay.listen(0, HOST), "listening");
  onTestFinished(() => void relay.close());
  return `${HOST}:${(relay.address() as AddressInfo).port}`;
}

test.each<[string, string, string[]]>([
  ["remove 2", "Cancelled the addition of zk2", ["zk3"]],
  ["remove 9", "Nothing to do", ["zk2", "zk3"]],
  ["remove 2 3", "Cancelled the addition of zk3", []],
  ["remove 2 --dry-run", "Would cancel the addition of zk2", ["zk2", "zk3"]],
])("%s says '%s', and leaves %j to join", async (line, text, joining) => {
  const address = await secureAddress();
  const config = parseEnsembleConfig(`server.1=${HOST}:10:20;${address}\nversion=1a`, statWith());
  vi.spyOn(Client.prototype, "config").mockResolvedValue(config);
  const settings = settingsOf({});
  const directory = directoryWith({
    [SETTINGS_FILE]: JSON.stringify(settings),
    [CERTIFICATE]: ca.issue("admin", { use: "client" }),
    "ca.pem": ca.pem,
    "zoo.cfg": "",
  });
  const hosts = [HOST, "zk2", "zk3"].map((name, at) => ({ id: at + 1, name }));
  savePlan({ ...settings, directory, hosts, joining: ["zk2", "zk3"], origin: null, isAdopted: true });
  const variables = {
    MENAGERIE_SERVER: address,
    MENAGERIE_CA: join(directory, "ca.pem"),
    MENAGERIE_CERT: join(directory, CERTIFICATE),
  };

  const result = await runMenagerie(["member", ...line.split(" ")], { variables });

  expect(result).toEqual({ code: 0, out: expect.stringContaining(text), err: "" });
  expect(savedPlan(directory)).toMatchObject({
    joining,
    hosts: [HOST, ...joining].map((name) => ({ name })),
  });
});
