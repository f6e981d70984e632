// Our server with the arguments of Apache's main class, and its output on sockets as under systemd.
import { createConnection } from "node:net";
import { until } from "../until.ts";
import { MAIN_CLASS } from "./apache.ts";
import { SERVER_PROGRAM, ServerProcess } from "./server-process.ts";

const START_TIMEOUT_MS = 60_000;

export interface MainClassOptions {
  /** The args in JVMFLAGS. */
  readonly flags?: readonly string[];
  /** Shell commands to run in the process before it becomes the server (`ulimit …`). */
  readonly prelude?: string;
}

export function launchMainClass(
  args: readonly string[],
  { flags = [], prelude = ":" }: MainClassOptions = {},
): ServerProcess {
  const options = {
    launcher: ["bash", "-c", `${prelude}; exec "$@"`, "server"],
    command: () => [process.execPath, SERVER_PROGRAM, ...flags, MAIN_CLASS, ...args],
    isPiped: true,
  };
  const server = new ServerProcess("menagerie", options, Number(args[0]));
  server.launch();
  void server.exited.then(() => server.dispose());
  return server;
}

/** Resolves when the server accepts connections. */
export async function startMainClass(
  port: number,
  dataDir: string,
  options?: MainClassOptions,
): Promise<ServerProcess> {
  const server = launchMainClass([String(port), dataDir, "2000"], options);
  await until(`port ${port} accepts connections`, () => !server.isRunning || accepts(port), START_TIMEOUT_MS);
  if (!server.isRunning) throw new Error(`the server has ended:\n${server.log()}`);
  return server;
}

export function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createConnection({ port, host: "127.0.0.1" });
    const done = (isAccepted: boolean): void => {
      socket.destroy();
      resolve(isAccepted);
    };
    socket.once("connect", () => done(true));
    socket.once("error", () => done(false));
  });
}
