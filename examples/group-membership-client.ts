import { type Client, connect } from "menagerie";
import { type ExampleContext, text, unless } from "./example-context.ts";

/** Yields the list of live servers, first immediately and then whenever a server joins or leaves. */
export async function* groups(zk: Client, signal?: AbortSignal): AsyncGenerator<string[]> {
  await zk.ensurePath("/servers");
  await using watch = await zk.watch("/servers", { mode: "persistent", signal });
  yield await list(zk);
  for await (const _change of watch) {
    // If the connection is lost, skip this update. The watch delivers a `gap` event after the reconnect.
    const servers = await list(zk).catch(unless("ConnectionError", "SessionExpiredError"));
    if (servers !== undefined) yield servers;
  }
}

async function list(zk: Client): Promise<string[]> {
  const { children } = await zk.children("/servers");
  const servers = await Promise.all(
    children.sort().map(async (name) => {
      // The server may have left since we listed the children.
      const address = await zk.get(`/servers/${name}`).catch(unless("NONODE"));
      return address && `${name}=${text(address.data)}`;
    }),
  );
  return servers.filter((server) => server !== undefined);
}

/** `npm run example -- group-membership-client --servers HOST:PORT` */
export default async function client({ servers, print, signal }: ExampleContext): Promise<void> {
  await using zk = await connect(servers);
  for await (const group of groups(zk, signal)) print(`servers: ${group.join(" ") || "none"}`);
}
