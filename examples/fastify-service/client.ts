import { type Client, type ClientLog, connectLazily } from "menagerie";

const { ZOOKEEPER = "127.0.0.1:2181", ZOOKEEPER_CERTS: certs, INSTANCE } = process.env;

// A framework may load this module once for each bundle, and again after each edit. The global survives both.
const shared = globalThis as { zookeeper?: Client };

/** The one client of this process. It connects in the background, and calls wait until it has. */
export function zookeeper(log?: ClientLog): Client {
  shared.zookeeper ??= connectLazily(ZOOKEEPER, {
    name: INSTANCE,
    log,
    // The files are read for each connection, so a renewed certificate needs no restart.
    tls: certs ? { caFile: `${certs}/truststore.pem`, certFile: `${certs}/keystore.pem` } : undefined,
  });
  return shared.zookeeper;
}
