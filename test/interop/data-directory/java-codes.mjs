import { execFileSync } from "node:child_process";
import { join } from "node:path";

const isAllowed = (unit) => (unit >= 0xa0 && unit < 0xd800) || (unit > 0xf8ff && unit < 0xfff0);

export function javaCodes(names) {
  const args = ["-XX:TieredStopAtLevel=1", join(import.meta.dirname, "CharsetCodes.java"), ...names];
  const lines = execFileSync("java", args, { encoding: "utf8", maxBuffer: 1 << 26 })
    .trim()
    .split("\n");
  return lines.map((line) => {
    const codes = line.trim().split(" ").map(Number);
    return new Map([...codes.entries()].filter(([unit]) => isAllowed(unit)));
  });
}
