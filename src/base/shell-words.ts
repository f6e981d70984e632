/** Words as a command line for a POSIX shell, quoted where necessary. */
export function shellWords(...words: readonly string[]): string {
  return words
    .map((word) => (/^([\w./:+@=,-]|\{\w+\})+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`))
    .join(" ");
}
