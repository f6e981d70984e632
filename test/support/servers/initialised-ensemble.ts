import { readFileSync } from "node:fs";
import { join } from "node:path";
import { runMenagerie } from "../cli/run-menagerie.ts";
import { freeBasePort } from "../free-port.ts";

/** The doctor's checks that describe the test machine, and not the ensemble. */
export const OF_THE_MACHINE = [
  "data-in-tmp",
  "data-in-memory",
  "data-in-container-layer",
  "disk-nearly-full",
  "server-disk-nearly-full",
  "fsync-slow",
  "writes-slow",
  "reads-slow",
  "server-behind",
  "runs-as-root",
  // A log can be read in the middle of a write.
  "log-torn",
].join(",");

/** Runs `menagerie init` for loopback addresses with reserved ports. It starts nothing. */
export async function initialise(directory: string, hosts: readonly string[]) {
  const port = await freeBasePort([0, 1, 2, 3, 4]);
  const ports = [0, 1, 2, 3, 4].map((offset) => port + offset).join(",");
  const { code, err } = await runMenagerie(["init", ...hosts, "--dir", directory, "--ports", ports]);
  if (code !== 0) throw new Error(err);
  const exported = readFileSync(join(directory, "admin.env"), "utf8").matchAll(/^export (\w+)=(.*)$/gm);
  const variables: Record<string, string> = Object.fromEntries([...exported].map((match) => match.slice(1)));
  return {
    port,
    adminPort: port + 3,
    metricsPort: port + 4,
    variables,
    /** Runs a command after `. admin.env`. */
    asAdmin: (...args: string[]) => runMenagerie(args, { variables }),
    /** The PEM texts of a client's certificate. */
    pemOf(name: string) {
      const read = (file: string) => readFileSync(join(directory, "certs", name, file), "utf8");
      return { ca: read("truststore.pem"), cert: read("keystore.pem"), key: read("keystore.pem") };
    },
  };
}
