import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { EnsembleProcesses } from "../../test/support/ensemble/ensemble.ts";
import { freePort } from "../../test/support/free-port.ts";
import { REPOSITORY } from "../../test/support/repository/root.ts";
import type { ObjectLoad } from "./object-clients.ts";

/** Gives stopped members a port with mutual TLS, and returns how clients reach them. */
export async function addSecurePorts(
  { members }: EnsembleProcesses,
  ioThreads: number,
): Promise<Pick<ObjectLoad, "servers" | "tls">> {
  const certs = join(members[0]!.directory, "certs");
  const hosts = new Set(members.map(({ host }) => host));
  for (const args of [["init"], ["server", "localhost", ...hosts], ["client", "app"]])
    execFileSync(
      process.execPath,
      [join(REPOSITORY, "dist/bin/menagerie.js"), "certs", ...args, "--dir", certs],
      { stdio: "pipe" },
    );
  const servers: string[] = [];
  for (const member of members) {
    const secureClientPort = await freePort();
    servers.push(`${member.host}:${secureClientPort}`);
    member.configure({
      ioThreads,
      secureClientPort,
      secureClientPortAddress: member.host,
      "ssl.keyStore.location": join(certs, "localhost/keystore.pem"),
      "ssl.trustStore.location": join(certs, "localhost/truststore.pem"),
    });
  }
  const read = (file: string): string => readFileSync(join(certs, "app", file), "utf8");
  return {
    servers,
    tls: { ca: read("truststore.pem"), cert: read("keystore.pem"), key: read("keystore.pem") },
  };
}
