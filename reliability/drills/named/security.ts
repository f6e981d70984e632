// Securing the links between running servers, as in docs/guides/security.md, tls.md and sasl.md.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { JAAS, QuorumSecrets, SASL_STEPS, TLS_STEPS } from "../../../test/support/ensemble/quorum-secrets.ts";
import { TestCa } from "../../../test/support/security/test-ca.ts";
import type { Drill } from "../drill.ts";
import type { DrillServer } from "../site/drill-server.ts";

function installStores(server: DrillServer, issuer: TestCa, trusted: readonly TestCa[]): void {
  const stores = {
    keyStore: issuer.issue(`zk${server.id}`, { hosts: [server.host] }),
    trustStore: trusted.map(({ pem }) => pem).join(""),
  };
  for (const [store, pem] of Object.entries(stores)) {
    const file = join(server.directory, `${store}.pem`);
    writeFileSync(file, pem);
    server.configure({ [`ssl.quorum.${store}.location`]: file });
  }
}

export const DRILLS: readonly Drill[] = [
  {
    name: "enable-quorum-tls",
    summary: "Three rolling restarts switch the links between the servers to TLS.",
    async run(op) {
      const ca = new TestCa();
      for (const server of op.members) installStores(server, ca, [ca]);
      for (const step of TLS_STEPS.slice(1)) await op.rollingRestart((server) => server.configure(step));
    },
  },
  {
    name: "replace-ca",
    summary: "Three rolling restarts trust a new CA, renew the certificates, and distrust the old CA.",
    config: { sslQuorum: true },
    startsStopped: true,
    async run(op) {
      const old = new TestCa("Old");
      const next = new TestCa("New");
      for (const server of op.members) installStores(server, old, [old]);
      await op.start();
      await op.startClients();
      await op.rollingRestart((server) => installStores(server, old, [old, next]));
      await op.rollingRestart((server) => installStores(server, next, [old, next]));
      await op.rollingRestart((server) => installStores(server, next, [next]));
    },
  },
  {
    name: "enable-quorum-sasl",
    summary: "Three rolling restarts make the servers authenticate each other.",
    async run(op) {
      const secrets = new QuorumSecrets();
      try {
        for (const server of op.members)
          server.properties = { [JAAS]: secrets.digest()[JAAS]!, "zookeeper.fips-mode": "false" };
        for (const step of SASL_STEPS.slice(1)) await op.rollingRestart((server) => server.configure(step));
      } finally {
        secrets.dispose();
      }
    },
  },
];
