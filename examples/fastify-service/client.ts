import { type Client, connectLazily } from "menagerie";

// A framework may load this module once for each bundle, and again after each edit. The global survives both.
const shared = globalThis as { zookeeper?: Client };

/** The one client of this process. It connects in the background, and calls wait until it has. */
export function zookeeper(): Client {
  shared.zookeeper ??= connectLazily(process.env.ZOOKEEPER ?? "127.0.0.1:2181", {
    name: process.env.INSTANCE,
  });
  return shared.zookeeper;
}
