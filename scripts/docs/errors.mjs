// The table of docs/reference/errors.md. The comment on each error code has the cause, and its @remarks the advice.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { code, table } from "./markdown.mjs";
import { ROOT } from "./sources.mjs";

const COMMENTED_CODE = /^ {2}\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\s+([A-Z]+): (-?\d+),/gm;

export function errorSections() {
  const source = readFileSync(join(ROOT, "src/protocol/error-code.ts"), "utf8");
  const rows = [...source.matchAll(COMMENTED_CODE)].map(([, comment, name, number]) => {
    const [cause, advice = ""] = comment.replace(/\s*\n\s*\*/g, " ").split("@remarks");
    return [number, code(name), ...[cause, advice].map((text) => text.replace(/\s+/g, " ").trim())];
  });
  return { errors: table(["Code", "Name", "Cause", "What to do"], rows) };
}
