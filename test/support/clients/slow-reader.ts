import { once } from "node:events";
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from "node:net";
import { type ConnectOptions, connect } from "../../../src/client/index.ts";

const REPLY_BYTES = 500_000;
const REPLIES = 60;

/**
 * Connects a client that requests far more than the socket buffers hold and then stops reading, like a paused JVM.
 * Returns the function that disconnects it.
 */
export async function startSlowReader(
  { host, port }: { readonly host: string; readonly port: number },
  tls?: ConnectOptions["tls"],
): Promise<() => void> {
  const upstreams: Socket[] = [];
  const proxy = createServer((client) => {
    const upstream = connectSocket(port, host);
    upstreams.push(upstream);
    for (const socket of [client, upstream]) socket.on("error", () => {});
    client.pipe(upstream).pipe(client);
  });
  // A certificate is valid only for its server's address.
  const proxyHost = tls === undefined ? "127.0.0.1" : host;
  await once(proxy.listen(0, proxyHost), "listening");
  const client = await connect(`${proxyHost}:${(proxy.address() as AddressInfo).port}`, {
    ...(tls && { tls }),
    sessionTimeoutMs: 600_000,
    failover: "reconnect",
  });
  const { path } = await client.create("/large-", {
    data: Buffer.alloc(REPLY_BYTES),
    mode: "ephemeral-sequential",
  });
  proxy.close();
  for (const upstream of upstreams) upstream.unpipe().pause();
  for (let reply = 0; reply < REPLIES; reply++) client.get(path).catch(() => {});
  return () => {
    for (const upstream of upstreams) upstream.destroy();
    void client.close({ session: "keep" });
  };
}
