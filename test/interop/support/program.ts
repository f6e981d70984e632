import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { ServerProcess } from "../../support/servers/server-process.ts";

export interface ProgramResult {
  /** Its stdout lines, without the requests to the caller. */
  readonly lines: readonly string[];
  readonly exitCode: number | null;
  readonly stderr: string;
}

export interface ProgramOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
}

/** The native npm client reports every reconnection attempt, and their number depends on timing. */
const NOISE = /^yield:zookeeper_process returned an error: -4 /;

/**
 * Apache never responds on a connection that arrives during startup, and some clients then wait forever, so the client
 * is paused meanwhile. Our server must serve every connection that it accepts, so its client keeps running.
 */
async function restart(subject: ServerProcess, client: ChildProcess, isCrash: boolean): Promise<void> {
  const ignoresEarlyConnections = subject.kind !== "menagerie";
  if (ignoresEarlyConnections) client.kill("SIGSTOP");
  await (isCrash ? subject.kill() : subject.stop());
  await subject.start();
  if (ignoresEarlyConnections) client.kill("SIGCONT");
}

/**
 * Runs a client program against a subject until it exits. When the program prints `@restart`, the server is killed
 * (SIGKILL) and restarted on the same port and data; `@stop-start` restarts it gracefully. An empty line on stdin
 * confirms the restart.
 */
export async function runProgram(
  command: readonly string[],
  subject: ServerProcess,
  options: ProgramOptions = {},
): Promise<ProgramResult> {
  const child = spawn(command[0]!, command.slice(1), { env: { ...process.env, ...options.env } });
  const onExit = (): boolean => child.kill("SIGKILL");
  process.once("exit", onExit);
  const timer = setTimeout(() => child.kill("SIGKILL"), options.timeoutMs ?? 90_000);
  const exited = new Promise<number | null>((resolve, reject) => {
    child.once("error", reject);
    child.once("close", resolve);
  });
  let stderr = "";
  child.stderr.setEncoding("utf8").on("data", (chunk: string) => {
    stderr += chunk;
  });
  const lines: string[] = [];
  for await (const line of createInterface({ input: child.stdout })) {
    if (line === "@restart" || line === "@stop-start") {
      await restart(subject, child, line === "@restart");
      child.stdin.write("\n");
    } else if (!NOISE.test(line)) {
      lines.push(line);
    }
  }
  const exitCode = await exited;
  clearTimeout(timer);
  process.off("exit", onExit);
  return { lines, exitCode, stderr };
}
