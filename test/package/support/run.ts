import { spawn } from "node:child_process";
import { delimiter, dirname } from "node:path";

export interface Place {
  readonly cwd: string;
  /** The Node that runs it and every `node` that it starts. Default: the current one. */
  readonly node?: string;
  readonly env?: Readonly<Record<string, string>>;
}

/** A user's shell environment, without the variables that npm and Vitest set for their child processes. */
export function environment({ node = process.execPath, env = {} }: Omit<Place, "cwd">): NodeJS.ProcessEnv {
  const ofOthers = /^(npm_|VITEST|NODE_ENV$|TEST$|INIT_CWD$)/;
  const own = Object.entries(process.env).filter(([name]) => !ofOthers.test(name));
  return {
    ...Object.fromEntries(own),
    PATH: `${dirname(node)}${delimiter}${process.env.PATH}`,
    NO_COLOR: "1",
    // The installation of this checkout has just cached every version in the lock file.
    npm_config_prefer_offline: "true",
    ...env,
  };
}

/** A hung program would block the whole run, so it is killed along with its children. */
const RUN_MS_MAX = 5 * 60_000;

/** Runs a program to completion. Resolves with its output, or rejects with the output if it fails. */
export function run(program: string, args: readonly string[], place: Place): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, {
      cwd: place.cwd,
      env: environment(place),
      stdio: ["ignore", "pipe", "pipe"],
      detached: true,
    });
    const limit = setTimeout(() => process.kill(-child.pid!, "SIGKILL"), RUN_MS_MAX);
    let output = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8").on("data", (text: string) => {
        output += text;
      });
    }
    child.once("error", (error) => {
      clearTimeout(limit);
      reject(error);
    });
    child.once("close", (code, signal) => {
      clearTimeout(limit);
      if (code === 0) resolve(output);
      else reject(new Error(`${program} ${args.join(" ")} ended with ${signal ?? code}:\n${output}`));
    });
  });
}
