import { shellWord } from "../base/text.ts";

/** The flags with which a command reaches a client port. Every visitor sees them, so they name no file and no login. */
export function commandFlagsOf(address: string, isSecure: boolean): string {
  return `--server ${shellWord(address)}${isSecure ? " --tls" : ""}`;
}
