// Imports random directories while a real `export --watch` is killed, disconnected and expired.
import { once } from "node:events";
import { type AddressInfo, connect as connectSocket, createServer, type Socket } from "node:net";
import { expect, onTestFinished } from "vitest";
import { createPrng } from "../../../src/base/prng.ts";
import { connect, Int64, SessionExpiredError } from "../../../src/client/index.ts";
import { RunningProgram } from "../processes/running-program.ts";
import { directoryWith, type Files, filesIn, replacePauses } from "./directories.ts";
import { runMenagerie } from "./run-menagerie.ts";

const ROUNDS = 3;
const STEPS = 5;
const CONVERGENCE = { timeout: 60_000, interval: 20 };
/** Prints the files that the command sees, each of which has its own path and version on one line. */
const SNAPSHOT =
  'echo "saw $(find "$0" -name .menagerie-export -prune -o -type f -exec cat {} + | LC_ALL=C sort | tr "\\n" " ")."';

/** Checks that each round ends with equal directories, and that the command sees only whole imports. */
export async function exportUnderFaults(address: string, seed: number): Promise<void> {
  const random = createPrng(seed);
  const root = `/faults-${seed}`;
  const target = directoryWith();
  const relay = await startSessionRelay(address);
  const exporters: RunningProgram[] = [];
  const start = (): void => {
    const args = [
      "export",
      root,
      "--dir",
      target,
      "--server",
      relay.address,
      "--watch",
      "--",
      "sh",
      "-c",
      SNAPSHOT,
      target,
    ];
    exporters.unshift(new RunningProgram([process.execPath, "dist/bin/menagerie.js", ...args]));
  };
  const imported: string[] = [];
  let files: Files = {};
  const edit = async (): Promise<void> => {
    const paths = [..."abcdef"].flatMap(
      (name) =>
        [[], [name], [`${name}/x`, `${name}/zknode.data`], [`${name}/x/y`, `${name}/z`]][random.below(4)]!,
    );
    files = Object.fromEntries(
      ["main", ...paths].map((path) => [
        path,
        (random.below(2) && files[path]) || `${path}=${imported.length}\n`,
      ]),
    );
    imported.push(`saw ${Object.values(files).sort().join("").replaceAll("\n", " ")}.`);
    const args = [
      "import",
      directoryWith(files),
      root,
      "--overwrite",
      "--prune",
      "--yes",
      "--server",
      address,
    ];
    expect(await runMenagerie(args)).toMatchObject({ code: 0, err: "" });
  };
  const faults = [
    () => exporters[0]!.end("SIGKILL").then(edit).then(start),
    () => relay.whileCut(edit),
    () => relay.whileCut(() => relay.expireSession().then(edit)),
    edit,
  ];
  const seen = ({ stdout }: RunningProgram): string[] => stdout.match(/^saw .*\.$/gm) ?? [];
  const converge = async (): Promise<void> => {
    await expect
      .poll(() => [seen(exporters[0]!).at(-1), filesIn(target)], CONVERGENCE)
      .toEqual([imported.at(-1), files]);
  };
  replacePauses();
  await edit();
  start();
  await converge();
  for (let round = 0; round < ROUNDS; round++) {
    // A restart would repair what an earlier fault has broken, so only the first round has kills.
    const allowed = round === 0 ? faults : faults.slice(1);
    await faults[round]!();
    for (let step = 1; step < STEPS; step++) await allowed[random.below(allowed.length)]!();
    await converge();
  }
  expect(await exporters[0]!.end("SIGTERM")).toBe(0);
  expect(exporters.flatMap(seen).filter((state) => !imported.includes(state))).toEqual([]);
}

/** Forwards connections to a server, and learns their session from its ConnectResponse. */
async function startSessionRelay(address: string) {
  const sockets = new Set<Socket>();
  let session: { id: Int64; password: Uint8Array } | undefined;
  let isCut = false;
  const relay = createServer({ noDelay: true }, (client) => {
    if (isCut) return void client.destroy();
    const server = connectSocket({ host: "127.0.0.1", port: Number(address.split(":")[1]), noDelay: true });
    server.once("data", (reply: Buffer) => {
      if (reply.readInt32BE(8) > 0)
        session = {
          id: Int64.fromHex(`0x${reply.toString("hex", 12, 20)}`),
          password: reply.subarray(24, 40),
        };
    });
    for (const socket of [client, server]) sockets.add(socket.on("error", () => client.destroy()));
    client
      .on("close", () => server.destroy())
      .pipe(server)
      .pipe(client);
  });
  const cut = (): void => {
    for (const socket of sockets) socket.destroy();
  };
  await once(relay.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    relay.close();
    cut();
  });
  return {
    address: `127.0.0.1:${(relay.address() as AddressInfo).port}`,
    async whileCut(work: () => Promise<void>): Promise<void> {
      isCut = true;
      cut();
      await work();
      isCut = false;
    },
    expireSession: (): Promise<void> =>
      connect(address, { session: session!, afterExpiry: "end" }).then(
        (thief) => thief.close(),
        (error) => expect(error).toBeInstanceOf(SessionExpiredError),
      ),
  };
}
