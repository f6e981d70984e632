import { existsSync, readFileSync } from "node:fs";

const read = (file) => (existsSync(file) ? readFileSync(file, "utf8") : "");

/** Wraps a command so that it writes the CPU time of its process tree to `file`, and keeps its exit code. */
export function timed(command, file) {
  return ["bash", "-c", '"$@"; code=$?; times > "$0"; exit $code', file, ...command];
}

/** The CPU seconds that a {@link timed} command has used. */
export function cpuSecondsIn(file) {
  const times = [
    ...read(file)
      .replaceAll(",", ".")
      .matchAll(/(\d+)m([\d.]+)s/g),
  ];
  return times.reduce((sum, [, minutes, seconds]) => sum + minutes * 60 + Number(seconds), 0);
}

/** The entries that test/support/suites/cpu-meter.ts has written to `file`. */
export function testFilesIn(file) {
  return [...read(file).matchAll(/^([\d.]+) (.*)$/gm)].map(([, seconds, path]) => ({
    cpu: Number(seconds),
    path,
  }));
}
