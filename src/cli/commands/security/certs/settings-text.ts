/** Settings for users to copy. `folder` is where the files are on the machine that uses them. */

import { hostAndPort } from "../../../../base/hosts.ts";

const SECURE_PORT = 2281;

/** Lines of `zoo.cfg`, for our servers and Apache's. */
export function serverSettings(folder: string, port: number = SECURE_PORT): string {
  const stores = (prefix: string) =>
    `${prefix}.keyStore.location=${folder}/keystore.pem\n${prefix}.trustStore.location=${folder}/truststore.pem\n`;
  return `secureClientPort=${port}
${stores("ssl")}# In production, take these two from a second CA (certs init --dir), so that no client can join the ensemble:
${stores("ssl.quorum")}# Apache's servers need these two, too:
authProvider.x509=org.apache.zookeeper.server.auth.X509AuthenticationProvider
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory`;
}

/** The same connection in four clients. */
export function clientSettings(folder: string, hosts: readonly string[], port: number = SECURE_PORT): string {
  const servers = hosts.map((host) => hostAndPort(host, port)).join(",");
  const own = `${folder}/keystore.pem`;
  const trusted = `${folder}/truststore.pem`;
  return `Menagerie (JavaScript):

import { connect } from "menagerie";
const tls = { keyStoreFile: "${own}", trustStoreFile: "${trusted}" };
const zk = await connect("${servers}", { tls });

Java, and zkCli.sh -client-configuration FILE, as properties:

zookeeper.client.secure=true
zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty
zookeeper.ssl.keyStore.location=${own}
zookeeper.ssl.trustStore.location=${trusted}

kazoo (Python):

zk = KazooClient("${servers}", use_ssl=True, ca="${trusted}",
                 certfile="${own}", keyfile="${own}")

C, built with OpenSSL:

zookeeper_init_ssl("${servers}",
                   "${trusted},${own},${own}",
                   watcher, 10000, NULL, NULL, 0);`;
}
