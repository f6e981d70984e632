import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { EnsembleProcesses, type MemberOptions } from "../../test/support/ensemble/ensemble.ts";
import { ProductionSetup } from "../../test/support/ensemble/production-setup.ts";
import { freePort } from "../../test/support/free-port.ts";
import { ServerProcess } from "../../test/support/servers/server-process.ts";
import type { ClusterShape } from "./cluster-shape.ts";

const CHANGES = {
  // All sessions come from one address.
  maxClientCnxns: 0,
  // A postponed snapshot would be written during the other product's round.
  "snapshot.minInterval": 0,
};
const APACHE_CHANGES = {
  serverCnxnFactory: "org.apache.zookeeper.server.NettyServerCnxnFactory",
  // Netty's BoringSSL. If it cannot be loaded, no client connects, so there is no silent fallback to the JDK's TLS.
  "ssl.sslProvider": "OPENSSL",
  "admin.enableServer": false,
};
const NOT_FOR_APACHE = /^(admin|metricsProvider|backup|history)\.|\.crl\./;

/** Three servers of either product in the folders that `menagerie init` writes. */
export class InitEnsemble extends EnsembleProcesses {
  /** The certificate of an application. Unlike the administrator, it is subject to ACLs. */
  tls: ReturnType<ProductionSetup["pemOf"]> | undefined;

  static async write(side: MemberOptions, scratch: string, shape: ClusterShape): Promise<InitEnsemble> {
    const hasTls = shape.init === "tls";
    const setup = await ProductionSetup.write(mkdtempSync(join(scratch, "init-")));
    await setup.asAdmin("certs", "client", "app", "--dir", join(setup.directory, "certs"));
    const ensemble = new InitEnsemble(setup.directory, []);
    if (hasTls) ensemble.tls = setup.pemOf("app");
    for (const { sid, role, host, directory, dataDir, port } of setup.members) {
      // A cluster identifies a server by its client port.
      const line = { sid, role, host, client: await freePort(), quorum: port + 1, election: port + 2 };
      const options = { ...side, line, host, directory, dataDir, ...(ensemble.tls && { tls: ensemble.tls }) };
      const member = new ServerProcess(side.kind, options, line.client);
      const clients = hasTls
        ? { secureClientPort: line.client }
        : { clientPort: line.client, clientPortAddress: host };
      member.configure({ ...CHANGES, ...clients, ...shape.settings });
      if (side.kind !== "menagerie") member.configure(APACHE_CHANGES, NOT_FOR_APACHE);
      ensemble.members.push(member);
    }
    return ensemble;
  }
}
