import { join } from "node:path";
import { beforeAll } from "vitest";
import { type Client, connect } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";
import { RunningProgram } from "../../support/processes/running-program.ts";
import { type ServerKind, startServerProcess } from "../../support/servers/server-process.ts";
import { peers } from "../support/peers.ts";

/** How often each side runs a recipe. */
export const ROUNDS = Number(process.env.RECIPE_ROUNDS ?? 100);

export const BASE = "/shared";

const PROGRAMS = join(import.meta.dirname, "peers");
/** A peer that takes longer is considered hung. */
export const TIMEOUT_MS = 240_000;

/** `discovery`: Curator's x-discovery. */
export type PeerLibrary = "kazoo" | "curator" | "discovery";

function commandOf(peer: PeerLibrary, args: readonly string[]): string[] {
  if (peer === "kazoo") return ["python3", join(PROGRAMS, "recipe_rounds.py"), ...args];
  const options = ["-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"];
  const program = peer === "curator" ? "RecipeRounds" : "Discovery";
  return ["java", ...options, "-cp", peers().recipePrograms, program, ...args];
}

/** Runs a real peer in its own process. Resolves when it reports completion, and rejects with its error output. */
export async function runPeer(
  peer: PeerLibrary,
  address: string,
  recipe: string,
  rounds: number,
): Promise<void> {
  const command = commandOf(peer, [address, recipe, String(rounds)]);
  const env = { ...process.env, PYTHONPATH: peers().pythonPath };
  const program = new RunningProgram(command, { env, timeout: TIMEOUT_MS, killSignal: "SIGKILL" });
  const code = await program.exited;
  if (code !== 0 || !program.stdout.trimEnd().endsWith("done"))
    throw new Error(`${peer} ${recipe}: exit ${code}\n${program.output.slice(-5000)}`);
}

/** A server, our client, and the znodes in which both sides count. */
export interface SharedWorld extends AsyncDisposable {
  readonly address: string;
  readonly zk: Client;
}

/** Starts a server for the tests of the enclosing suite. Returns a function that prepares it for one test. */
export function sharedServer(kind: ServerKind): () => Promise<SharedWorld> {
  let address: string;
  beforeAll(async () => {
    if (kind === "menagerie") {
      const server = await startTestServer();
      address = server.connectString;
      return () => server.close();
    }
    const subject = await startServerProcess(kind);
    address = subject.address;
    return () => subject.dispose();
  });
  return async () => {
    const zk = await connect(address, { sessionTimeoutMs: 10_000 });
    if ((await zk.exists(BASE)) !== null) await zk.deleteAll(BASE);
    for (const name of ["", "/holders", "/count"]) await zk.create(BASE + name);
    return { address, zk, [Symbol.asyncDispose]: () => zk.close() };
  };
}

/** Fails unless it is exclusive: it allows one holder at a time, and updates a counter without a version check. */
export async function section(zk: Client): Promise<void> {
  await zk.create(`${BASE}/inside`, { mode: "ephemeral" });
  const { data } = await zk.get(`${BASE}/count`);
  await zk.set(`${BASE}/count`, `${text(data)}n`);
  await zk.delete(`${BASE}/inside`);
}

/** The holders of the critical section, in order: `n` for us, `k` for kazoo, `c` for Curator. */
export async function readHolders(zk: Client): Promise<string> {
  return text((await zk.get(`${BASE}/count`)).data);
}

/** Releases the peer once it is ready, so that both sides contend from the start. */
export async function begin(zk: Client): Promise<void> {
  await appears(zk, `${BASE}/hello`);
  await zk.create(`${BASE}/go`);
}

export function text(data: Uint8Array | null | undefined): string {
  return new TextDecoder().decode(data ?? undefined);
}

/** Resolves when the znode exists. */
export async function appears(zk: Client, path: string): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    zk.exists(path, { watch: ({ type }) => type === "created" && resolve() }).then(
      (stat) => stat !== null && resolve(),
      reject,
    );
  });
}
