// Where commands take their stores and TLS settings from.
import fs from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { statusTls } from "../../../../../src/cli/commands/servers/status-tls.ts";
import { transportOptionsOf } from "../../../../../src/cli/frame/connection.ts";
import { scriptEnvironment } from "../../../../../src/cli/installation/script-environment.ts";
import { directoryWith } from "../../../../support/cli/directories.ts";
import { runMenagerie } from "../../../../support/cli/run-menagerie.ts";

async function stores() {
  const dir = join(directoryWith(), "a\\t");
  for (const words of [["init"], ["client", "own"], ["client", "other"]])
    await runMenagerie(["certs", ...words, "--dir", dir]);
  const own = `${dir}/own/keystore.pem`;
  fs.writeFileSync(`${dir}/zoo.cfg`, `ssl.keyStore.location=${own.replaceAll("\\", "\\\\")}\n`);
  return { dir, own, other: `${dir}/other/keystore.pem` };
}
const textOf = (store: unknown) => Buffer.from(store as Uint8Array).toString();

test("status uses the server's store, unless the client's flags name one", async () => {
  const { dir, own, other } = await stores();
  const tlsWith = (variables: Record<string, string>) => {
    const tls: Record<string, unknown> = { ...statusTls(scriptEnvironment({ configDir: dir }, variables)) };
    return [textOf(tls.keyStore), tls.server, tls.minVersion];
  };
  const JVMFLAGS = "-Dzookeeper.ssl.enabledProtocols=TLSv1.3";
  expect(tlsWith({ JVMFLAGS, CLIENT_JVMFLAGS: "-Xmx1g" })).toEqual([
    fs.readFileSync(own, "utf8"),
    "anyName",
    "TLSv1.3",
  ]);
  for (const store of ["keyStore", "client.keyStore"])
    expect(tlsWith({ JVMFLAGS, CLIENT_JVMFLAGS: `-Dzookeeper.ssl.${store}.location=${other}` })).toEqual([
      fs.readFileSync(other, "utf8"),
      "verified",
      "TLSv1.3",
    ]);
});

test("--ca adds to the client's properties", async () => {
  const { dir, own } = await stores();
  const CLIENT_JVMFLAGS = `-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location=${own}`;
  const { tls } = transportOptionsOf({ ca: `${dir}/own/truststore.pem` }, { CLIENT_JVMFLAGS });
  expect([textOf(tls!.keyStore), textOf(tls!.ca as Uint8Array)]).toEqual([
    fs.readFileSync(own, "utf8"),
    expect.stringContaining("CERTIFICATE"),
  ]);
});
