import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { plainConsole, processOutput } from "../../../../../src/cli/print/output.ts";
import { painter } from "../../../../../src/cli/print/painter.ts";
import { Shell } from "../../../../../src/cli/shell/shell.ts";
import { Terminal } from "../../../../../src/cli/shell/terminal/interactive.ts";
import { stubClient } from "../../../../support/cli/shell-session.ts";
import { HeldCalls, hasSettled, nextTurn } from "../../../../support/held-calls.ts";
import { replace } from "../../../../support/replace.ts";
import { temporaryDirectory } from "../../../../support/servers/test-server.ts";

const [CTRL_C, CTRL_D, UP, LEFT] = ["\x03", "\x04", "\x1b[A", "\x1b[D"];

/** A terminal in memory, whose commands run until the test ends them. */
function terminal(history = "") {
  const directory = temporaryDirectory("terminal");
  const file = join(directory, "history");
  writeFileSync(file, history);
  const [input, output] = [new PassThrough(), new PassThrough()];
  onTestFinished(() => {
    input.destroy();
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  vi.stubEnv("TERM", "xterm");
  replace(process, "stdin", input);
  replace(process, "stdout", output);
  vi.spyOn(processOutput, "out").mockImplementation((text) => void output.write(text));
  let screen = "";
  output.on("data", (text) => {
    screen += text;
  });
  const commands = new HeldCalls();
  const { mock } = vi.spyOn(Shell.prototype, "runArgs").mockImplementation(commands.call);
  const client = stubClient({ children: async () => ({ children: ["apple", "pear"] }) });
  const options = {
    server: "a:1",
    timeoutMs: 1,
    isJson: false,
    paint: painter(false, {}),
    console: plainConsole(processOutput),
    open: () => client,
  };
  return {
    ended: new Terminal(options, { ZKCLI_HISTORY: file }).run(false),
    client,
    commands,
    async type(...keys: string[]) {
      for (const key of keys) {
        input.write(key);
        await nextTurn();
      }
    },
    ask: () => (mock.contexts[0] as Shell).options.prompt!("Sure? "),
    lines: () => mock.calls.map(([args, signal]) => args.join(" ") + (signal?.aborted ? " (aborted)" : "")),
    screen: () => screen,
    saved: () => readFileSync(file, "utf8"),
  };
}

test("pasted lines run one at a time and in order, even after the input has ended", async () => {
  const { type, lines, commands, ended, client, saved } = terminal();
  await type("one\raddauth digest a:b\rthree\r", CTRL_D);
  expect(lines()).toEqual(["one"]);
  for (const at of [0, 1, 2]) await commands.resolve(at);
  expect(lines()).toEqual(["one", "addauth digest a:b", "three"]);
  expect([await ended, client.state, saved()]).toEqual([0, "closed", "one\nthree\n"]);
});

test("Ctrl-C aborts only the running command, and at the prompt it ends the shell", async () => {
  const { type, lines, commands, ended } = terminal();
  await type("one\r", CTRL_C);
  await commands.resolve(0);
  await type("two\r");
  await commands.resolve(1);
  await type(CTRL_C);
  expect([lines(), await hasSettled(ended)]).toEqual([["one (aborted)", "two"], true]);
});

test.each([
  ["yes\r", "yes"],
  [CTRL_C, ""],
  [CTRL_D, ""],
])("the keys %j answer a question with %j", async (keys, expected) => {
  const { type, lines, commands, ask } = terminal();
  await type("undo\r");
  const answer = ask();
  await type(keys);
  expect(await hasSettled(answer)).toBe(true);
  expect(await answer).toBe(expected);
  if (expected === "") expect(await hasSettled(ask())).toBe(true);
  await commands.resolve(0);
  expect(lines()).toHaveLength(1);
});

test("a long history keeps its latest lines, and the arrow recalls the last one", async () => {
  const history = Array.from({ length: 2001 }, (_, at) => `get /${at}\n`);
  const { type, lines, saved } = terminal(history.join(""));
  expect(saved()).toBe(history.slice(-1000).join(""));
  await type(UP, "\r");
  expect(lines()).toEqual(["get /2000"]);
});

test("an event redraws the prompt with the new state, the input and its cursor", async () => {
  const { type, lines, client, screen } = terminal();
  await type("get /ac", LEFT);
  client.enter("suspended");
  await type("b", "\r");
  expect(screen()).toMatch(/state:Disconnected.*\n.*\[zk: a:1\(CONNECTING\) 0\] get \/ac/);
  expect(lines()).toEqual(["get /abc"]);
});

test.each([
  ["connected", "get /apple"],
  ["connectedReadOnly", "get /apple"],
  ["suspended", "get /a"],
] as const)("while %s, Tab gives %s", async (state, line) => {
  const { type, lines, client } = terminal();
  client.enter(state);
  await type("get /a", "\t", "\r");
  expect(lines()).toEqual([line]);
});
