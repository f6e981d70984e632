import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runMenagerie } from "../cli/run-menagerie.ts";
import { freeBasePort } from "../free-port.ts";

const PORT_OFFSETS = [0, 1, 2, 3, 4];

/** Runs `init` for loopback hosts. With the returned PATH, `apply` neither checks nor starts their servers. */
export async function initLocalHosts(
  root: string,
  hosts: readonly string[],
): Promise<{ directory: string; PATH: string }> {
  const directory = join(root, "ensemble");
  const bin = join(root, "bin");
  const port = await freeBasePort(PORT_OFFSETS);
  await runMenagerie([
    "init",
    ...hosts,
    "--dir",
    directory,
    "--ports",
    PORT_OFFSETS.map((offset) => port + offset).join(),
  ]);
  mkdirSync(bin);
  for (const name of ["menagerie", "zkServer"])
    writeFileSync(join(bin, name), "#!/bin/sh\n", { mode: 0o755 });
  return { directory, PATH: `${bin}:${process.env.PATH}` };
}
