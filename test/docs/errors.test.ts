import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { COMMANDS } from "../../src/cli/shell/command-table.ts";
import { allOptions } from "../../src/config/schema.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import { readDocs, tableRows } from "../support/repository/generated-section.ts";

const CORE = new URL("../../src/core/", import.meta.url);

const rows = tableRows(readDocs("reference/errors.md")).map(([code, name, cause, advice]) => ({
  code: Number(code),
  name: name!.replaceAll("`", ""),
  cause: cause!,
  advice: advice!,
}));

describe("docs/reference/errors.md", () => {
  it("has one row for every error code, in order", () => {
    expect(rows.map(({ name, code }) => [name, code])).toEqual(Object.entries(ErrorCode));
  });

  it("gives every error of the server's core a distinct cause, and advice that differs from that for success", () => {
    const source = readdirSync(CORE, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".ts"))
      .map((name) => readFileSync(new URL(name, CORE), "utf8"))
      .join("\n");
    const [success, ...errors] = rows;
    const sent = errors.filter(({ name }) => new RegExp(`ErrorCode\\.${name}\\b`).test(source));

    expect(sent.map(({ name }) => name)).toContain("NONODE");
    expect(sent.filter(({ advice }) => advice === "" || advice === success!.advice)).toEqual([]);
    expect(sent.filter((row) => rows.some((other) => other !== row && other.cause === row.cause))).toEqual(
      [],
    );
  });

  it("advises only options, shell commands and codes that exist", () => {
    const known = new Set([
      ...allOptions().map(({ key }) => key),
      ...COMMANDS.map(({ name }) => name),
      ...Object.entries(ErrorCode).flatMap(([name, code]) => [name, String(code)]),
      // An ACL scheme.
      "auth",
    ]);
    const named = rows.flatMap(({ advice }) =>
      [...advice.matchAll(/`([a-z][\w.]*)[`=]| (-\d+)\b/gi)].map(([, name, code]) => (name ?? code)!),
    );

    expect(named).toContain("reconfigEnabled");
    expect(named.filter((name) => !known.has(name))).toEqual([]);
  });
});
