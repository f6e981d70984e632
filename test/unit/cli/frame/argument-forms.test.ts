// Spellings of arguments, and how their errors are printed.

import fs from "node:fs";
import { buffer } from "node:stream/consumers";
import { expect, test } from "vitest";
import { encodeSnapshot } from "../../../../src/backup/snapshot-stream.ts";
import { isHistorical } from "../../../../src/cli/commands/history/usage.ts";
import { passwd } from "../../../../src/cli/commands/security/passwd.ts";
import { CliError } from "../../../../src/cli/frame/cli-error.ts";
import { defineCommand } from "../../../../src/cli/frame/definition.ts";
import { JSON_FLAG } from "../../../../src/cli/frame/flags.ts";
import { runCommandLine } from "../../../../src/cli/frame/run-command-line.ts";
import { NO_CHANGE_SINK } from "../../../../src/core/tree/tree-types.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { recordedOutput } from "../../../support/cli/fake-system.ts";
import { invocationOf, runMenagerie } from "../../../support/cli/run-menagerie.ts";
import { createBody, logged, newDatabase } from "../../../support/data/tree.ts";
import { replace } from "../../../support/replace.ts";

test.each([
  ["diff", "--from=0x1", true],
  ["diff", "--to", true],
  ["diff", "--total", false],
  ["diff", "--at", false],
  ["get", "--at=0x1", true],
  ["ls", "--atomic", false],
  ["get", "/--at", false],
  ["history", "/a", true],
  ["history", "5", false],
  ["toString", "--at", false],
])("in the shell, %s %s queries history: %s", (name, arg, expected) => {
  expect(isHistorical(name, ["-s", arg])).toBe(expected);
});

test.each([
  ["snapshot a --data-dir b", "either a file or --data-dir"],
  ["export /a --watch -- a b c d", "--watch needs --dir"],
  ["log a --path", "argument missing"],
])("%s is rejected", async (line, text) => {
  expect(await runMenagerie(line.split(" "))).toMatchObject({ code: 1, err: expect.stringContaining(text) });
});

test("help is no error with --json", async () => {
  expect(await runMenagerie(["log", "--json", "--help"])).toEqual({
    code: 0,
    out: expect.stringContaining("Usage"),
    err: "",
  });
});

/** Runs a command that fails with its `--text`. */
async function failWith(...args: string[]) {
  const { printed, output } = recordedOutput();
  const command = defineCommand<{ text: string }>({
    name: "fail",
    summary: "fail",
    examples: [],
    flags: [JSON_FLAG, { syntax: "--text <text>", description: "", default: 0 }],
    run: ({ flags }) => Promise.reject(new CliError(String(flags.text))),
  });
  await runCommandLine(command, args, invocationOf([], {}, output));
  return printed.err;
}

test("zero can be a default", async () => {
  expect(await failWith()).toBe("0\n");
});

test("an error keeps its lines, but no control character", async () => {
  expect(await failWith("--text", "a\r\nb")).toBe("a\nb\n");
  expect(await failWith("--text", "\x9b", "--json")).toContain("\\u009b");
});

test.each(["ann ", " ann", "#ann", "a:n", "a\tn", ""])("passwd rejects the name %j", async (name) => {
  const { printed, output } = recordedOutput();
  await passwd(`${directoryWith()}/users`, name, {}, async () => undefined, output);
  expect(printed.err).toContain("cannot be a user");
});

test("snapshot --since includes its bound", async () => {
  const database = newDatabase();
  for (const zxid of [1, 2, 3]) database.applyTxn(logged(zxid, createBody(`/n${zxid}`)), NO_CHANGE_SINK);
  const directory = directoryWith({
    "snapshot.3": (await buffer(encodeSnapshot(database))).toString("latin1"),
  });
  let printed = "";
  replace(fs, "writeSync", (_descriptor: number, bytes: Buffer) => {
    printed += bytes;
    return bytes.length;
  });
  await runMenagerie(["snapshot", directory, "--since", "0x2"]);
  expect(printed.match(/\/n\d/g)).toEqual(["/n2", "/n3"]);
});
