import { type ServerProcess, startServerProcess } from "../../support/servers/server-process.ts";
import { clientSuite } from "./suite.ts";

clientSuite("the client against Apache 3.9", {
  start: () => startServerProcess("apache-3.9", { config: { tickTime: 500 } }),
  dispose: (server) => (server as ServerProcess).dispose(),
  isSince39: true,
  forgetsEarlyConnections: true,
});
