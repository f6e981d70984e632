import { decodeText } from "../../base/decode-text.ts";
import { shellWords } from "../../base/shell-words.ts";

/** The name under which bash runs, and reports, a converted file. */
export const CONVERTED_NAME = "/dev/fd/4";

/** The text of a shell file, with Unix line endings. */
export function decodeShellFile(bytes: Uint8Array): string {
  return decodeText(bytes)
    .replace(/\r\n?/g, "\n")
    .replace(/(?<=\n)\ufeff/g, "");
}

/**
 * The bash command that runs a file such as `java.env`, as `bin/zkEnv.sh` does. Bash cannot read a byte order
 * mark or the line endings of Windows, so a file with those is converted. Its text is still
 * sourced, so that `return` works, and `BASH_SOURCE` is replaced, so that it finds the files beside it.
 */
export function sourceCommand(path: string, bytes: Buffer): string {
  const text = decodeShellFile(bytes);
  if (text === bytes.toString("utf8")) return `. ${shellWords(path)}`;
  const converted = shellWords(text.replace(/\bBASH_SOURCE\b/g, "zk_source"));
  return (
    `zk_source=${shellWords(path)}; export -n zk_source; ` +
    `if [ -r ${CONVERTED_NAME} ] 4<<<''; then . ${CONVERTED_NAME} 4<<<${converted}; else eval ${converted}; fi`
  );
}
