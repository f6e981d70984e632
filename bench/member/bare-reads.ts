import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { Fleet } from "../fleet/fleet.ts";
import { wait } from "../load/interval.ts";
import { bundled } from "../paths.ts";
import { RATE } from "../workloads.ts";
import { onOwnCore } from "./confinement.ts";
import { type MeasuredMember, READERS } from "./measured-member.ts";

const WARMUP_MS = 5000;

/** The synchronous reads a second of bare-server.ts, with the member's certificate and load, on the member's core. */
export async function bareReads(member: MeasuredMember, ms: number): Promise<number> {
  const { cluster, server, reading, sessions } = member;
  const config = readFileSync(server.configFile, "utf8");
  const files = ["keyStore", "trustStore"].map(
    (store) => new RegExp(`^ssl\\.${store}\\.location=(.*)$`, "m").exec(config)![1]!,
  );
  const bare = spawn(process.execPath, [bundled("bare-server"), ...files, server.host], {
    stdio: ["pipe", "pipe", "inherit"],
  });
  using _bare = { [Symbol.dispose]: () => void bare.kill() };
  const { done, value: port } = await createInterface(bare.stdout)[Symbol.asyncIterator]().next();
  if (done) throw new Error("the bare server has not started");
  await using fleet = new Fleet(cluster, READERS, [{ host: server.host, port: Number(port) }]);
  await fleet.grow(sessions);
  using _limit = onOwnCore(bare.pid!, [fleet.pid, server.pid, ...member.otherPids]);
  await fleet.during(reading, () => wait(WARMUP_MS));
  return RATE.of(await fleet.measure(reading, ms));
}
