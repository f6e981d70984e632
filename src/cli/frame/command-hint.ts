import { shellWord } from "../../base/text.ts";
import type { ConnectionFlags } from "./flags.ts";

/**
 * A sentence that suggests another command. It repeats the connection flags, so that the pasted command reaches the
 * same ensemble with the same identity. `--auth` is only mentioned, because its value has a password.
 */
export function commandHint(purpose: string, words: readonly string[], flags: ConnectionFlags): string {
  const values = Object.entries({
    "--server": flags.server,
    "--ca": flags.ca,
    "--cert": flags.cert,
    "--key": flags.key,
    "--client-configuration": flags.clientConfiguration,
    "--auth-file": flags.authFile,
  }).flatMap(([flag, value]) => (value === undefined ? [] : [flag, value]));
  const line = ["menagerie", ...words, ...values, ...(flags.tls ? ["--tls"] : [])].map(shellWord).join(" ");
  return `${purpose}, run${flags.auth?.length ? " with your --auth" : ""}: ${line}`;
}
