import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { startTestServer } from "../../../src/testing/index.ts";

/** Command lines of the built `menagerie`, in order. PORT stands for the port of a running server. */
const LINES = [
  "--version",
  "server --help",
  "ensemble --help",
  "initialize --configfile=./zoo.cfg --myid=1",
  "initialize --configfile=./zoo.cfg",
  "initialize --configfile=./zoo.cfg --force",
  "purge ./store -n 3",
  "server status ./zoo.cfg",
  "server ./zoo.cfg",
  "server ./missing.cfg",
  "server 0 ./zoo.cfg/not-a-directory",
  "cli -server 127.0.0.1:PORT -timeout 30000 -r -waitforconnection --json ls /",
  "cli -server 127.0.0.1:PORT get /missing",
  "cli -server 127.0.0.1:PORT nonsense",
];

const ALIASES: Readonly<Record<string, string>> = { "server --help": "--data", "ensemble --help": "--dir" };

/** The entry points, scripts, flags and exit codes of the built checkout in the working directory. */
export async function programFacts(): Promise<string[]> {
  const { bin, exports } = JSON.parse(readFileSync("package.json", "utf8"));
  const facts = [...Object.keys({ ...bin, ...exports }), ...readdirSync("bin")].map((name) => `has ${name}`);
  await using server = await startTestServer();
  const cwd = mkdtempSync(join(tmpdir(), "menagerie-release-"));
  try {
    const address = `clientPort=${server.port}\nclientPortAddress=127.0.0.1`;
    writeFileSync(join(cwd, "zoo.cfg"), `dataDir=${cwd}/store\n${address}\nadmin.enableServer=false\n`);
    for (const line of LINES) {
      const args = line.replace("PORT", `${server.port}`).split(" ");
      const { code, output } = await run([resolve(bin.menagerie), ...args], cwd);
      facts.push(`${line}: exit code ${code}${output.includes("Ignored:") ? ", with words ignored" : ""}`);
      const flags = line.endsWith("--help") ? output.match(/(?<=^ {2}(-\w, )?)-[\w-]+/gm) : null;
      facts.push(...(flags ?? []).map((flag) => `${args[0]} takes ${flag}`));
      // Help omits aliases. The parser shows that it knows one by reporting its missing value.
      const alias = ALIASES[line];
      if (alias === undefined || flags?.includes(alias)) continue;
      const { output: response } = await run([resolve(bin.menagerie), args[0]!, alias], cwd);
      if (response.includes("argument missing")) facts.push(`${args[0]} takes ${alias}`);
    }
    return facts;
  } finally {
    rmSync(cwd, { recursive: true });
  }
}

function run(args: string[], cwd: string): Promise<{ code: unknown; output: string }> {
  return new Promise((done) => {
    const options = { cwd, env: { HOME: cwd }, timeout: 50_000, killSignal: "SIGKILL" } as const;
    execFile(process.execPath, args, options, (error, out, err) =>
      done({ code: error === null ? 0 : error.code, output: out + err }),
    );
  });
}
