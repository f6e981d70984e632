import { type Client, connect } from "menagerie";
import { type ExampleContext, unless } from "./example-context.ts";

/** Creates the server's znode. If another session owns it, for example from an earlier run, waits until it is gone. */
async function join(zk: Client, path: string, address: string): Promise<void> {
  for (;;) {
    // After a connection loss the create may or may not have succeeded, so check the znode's owner below.
    await zk
      .create(path, { data: address, mode: "ephemeral" })
      .catch(unless("NODEEXISTS", "ConnectionError"));
    let change = (): void => {};
    const changed = new Promise<void>((resolve) => {
      change = resolve;
    });
    const stat = await zk.exists(path, { watch: () => change() });
    if (stat?.ephemeralOwner.equals(zk.session!.id)) return;
    if (stat !== null) await changed;
  }
}

/** Adds a server to the group. Its znode is ephemeral, so it is removed automatically when the session ends. */
export async function joinGroup(servers: string, name: string, address: string): Promise<Client> {
  const zk = await connect(servers);
  await zk.ensurePath("/servers");
  await join(zk, `/servers/${name}`, address);
  // When a session expires, its znode is deleted and the client gets a new session, so join again.
  zk.on("session", () => {
    void join(zk, `/servers/${name}`, address).catch(unless("ClosedError", "SessionExpiredError"));
  });
  return zk;
}

/** `npm run example -- group-membership-server --servers HOST:PORT NAME ADDRESS` */
export default async function server({ servers, print, args, signal }: ExampleContext): Promise<void> {
  const [name = `server-${process.pid}`, address = "127.0.0.1:8080"] = args;
  await using zk = await joinGroup(servers, name, address);
  print(`${name} has joined; Ctrl-C ends it`);
  await zk.when("closed", { signal }).catch(unless("AbortError"));
}
