import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { parseExport } from "../../../../../src/actions/export/export-format.ts";
import { levelOrder, type WalkEntry, walk } from "../../../../../src/actions/walk/walk.ts";
import { matchesGlob } from "../../../../../src/base/glob.ts";
import { readArguments, takeJson } from "../../../../../src/cli/shell/parsing/program-arguments.ts";
import { clientSettings } from "../../../../../src/cli/shell/session/client-settings.ts";
import { WatchLedger } from "../../../../../src/cli/shell/session/watch-ledger.ts";
import { complete } from "../../../../../src/cli/shell/terminal/completion.ts";
import { LineHistory } from "../../../../../src/cli/shell/terminal/line-history.ts";
import { LineHistoryFile } from "../../../../../src/cli/shell/terminal/line-history-file.ts";
import { keeperError, statWith } from "../../../../support/clients/replies.ts";

const directory = mkdtempSync(join(tmpdir(), "shell-unit-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

describe("the shell's command line", () => {
  it("reads options up to the command", () => {
    const args = readArguments(["-r", "-server", "h:1/c", "-timeout", "5", "ls", "-s", "/"]);
    expect(args).toMatchObject({ server: "h:1/c", timeoutText: "5", allowsReadOnly: true, isJson: false });
    expect(args.command).toEqual(["ls", "-s", "/"]);
  });

  it("reports an option that has no value", () => {
    expect(readArguments(["-server"]).problem).toBe("Error: no argument found for option -server");
  });

  it("finds --json anywhere except after --", () => {
    expect(readArguments(["--json", "ls", "/"])).toMatchObject({ isJson: true, command: ["ls", "/"] });
    expect(takeJson(["ls", "/", "--json"])).toEqual({ args: ["ls", "/"], isJson: true });
    expect(takeJson(["set", "--", "/a", "--json"])).toEqual({
      args: ["set", "--", "/a", "--json"],
      isJson: false,
    });
  });

  it.each([
    ["1500", 1500],
    ["30s", 30_000],
    ["1.5m", 90_000],
  ])("reads --timeout %s", async (text, timeoutMs) => {
    const settings = await clientSettings(readArguments(["--timeout", text]), {});
    expect(settings).toMatchObject({ timeoutMs, options: { sessionTimeoutMs: timeoutMs } });
  });

  it.each(["abc", "0", "-5", "99999999999", "0s", "25d"])("rejects -timeout %s", async (text) => {
    const args = readArguments(["-timeout", text, "ls", "/"]);
    await expect(clientSettings(args, {})).rejects.toThrow("-timeout must be a number of milliseconds");
  });

  it("takes properties from CLIENT_JVMFLAGS", async () => {
    const flags = { CLIENT_JVMFLAGS: "-Xmx1g -Djute.maxbuffer=4194304 -Dzookeeper.request.timeout=500" };
    const { options } = await clientSettings(readArguments([]), flags);
    expect(options).toMatchObject({ requestBytesMax: 4194304, requestDeadlineMs: 500 });
    const wrong = clientSettings(readArguments([]), { JVMFLAGS: "-Djute.maxbuffer=much" });
    await expect(wrong).rejects.toMatchObject({
      exitCode: 2,
      message: expect.stringContaining("jute.maxbuffer"),
    });
  });
});

describe("history and redo", () => {
  const typed = (lines: readonly string[]): LineHistory => {
    const history = new LineHistory();
    for (const line of lines) {
      history.begin(line);
      history.end();
    }
    return history;
  };

  it("shows the last eleven numbers, this one included", () => {
    const history = typed(Array.from({ length: 20 }, (_, at) => `line ${at}`));
    history.begin("history");
    const numbers = history.recent().map(({ number }) => number);
    expect(numbers).toEqual([10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]);
    expect(history.recent().at(-1)).toEqual({ number: 20, text: "history" });
    expect(new LineHistory().recent()).toEqual([{ number: 0, text: undefined }]);
  });

  it.each([
    ["1", "b"],
    ["0x1", "b"],
    ["01", "b"],
    ["+0", "a"],
  ])("redo %s", (text, line) => {
    const history = typed(["a", "b", "redo 0"]);
    history.begin(`redo ${text}`);
    expect(history.redo(text)).toBe(line);
    expect(history.recent().at(-1)?.text).toBe(line);
  });

  it.each([
    ["9", "Command index out of range"],
    ["-1", "Command index out of range"],
    ["2", "No redoing redos"],
    ["x", 'redo needs the number of a command, not "x"'],
  ])("redo %s is rejected", (text, message) => {
    expect(() => typed(["a", "b", "redo 0"]).redo(text)).toThrow(message);
  });

  it.each(['"redo" 0', "--json redo 0"])("%s is not redone, since it would never end", (line) => {
    expect(() => typed([line]).redo("0")).toThrow("No redoing redos");
  });
});

describe("the history file", () => {
  const file = join(directory, "history");

  it("keeps lines for the next session, and no secrets", () => {
    const history = new LineHistoryFile({ ZKCLI_HISTORY: file });
    for (const line of ["ls /", "addauth digest me:secret", "  addauth digest me:secret", " ", "get /a"])
      history.add(line);
    expect(new LineHistoryFile({ ZKCLI_HISTORY: file }).lines).toEqual(["ls /", "get /a"]);
    expect(readFileSync(file, "utf8")).not.toContain("secret");
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it("is disabled when the variable is empty, and ignored when it cannot be written", () => {
    for (const name of ["", "/no/such/directory/history"]) {
      const history = new LineHistoryFile({ ZKCLI_HISTORY: name });
      history.add("ls /");
      expect(history.lines).toEqual([]);
    }
  });
});

/** Children by path. A missing path is a missing znode, and `null` is an unreadable one. */
function tree(children: Readonly<Record<string, readonly string[] | null>>): Parameters<typeof walk>[0] {
  return {
    children: async (path) => {
      const names = children[path];
      const code = names === undefined ? "NONODE" : "NOAUTH";
      if (names === undefined || names === null) throw keeperError(code, path, "getChildren2");
      return { children: [...names], stat: statWith() };
    },
  };
}

describe("walking a subtree", () => {
  const client = tree({ "/": ["b", "a", "gone"], "/a": ["x"], "/b": [], "/a/x": ["deep"], "/a/x/deep": [] });

  it("lists level by level, as ls -R does, and skips znodes that are deleted meanwhile", async () => {
    const met = await walk(client, "/");
    expect(levelOrder(met, "/")).toEqual(["/", "/a", "/b", "/a/x", "/a/x/deep"]);
    expect((met.get("/a/x") as WalkEntry).depth).toBe(2);
  });

  it("stops at a depth", async () => {
    expect([...(await walk(client, "/", { depthMax: 1 })).keys()].sort()).toEqual(["/", "/a", "/b"]);
  });

  it("fails on an error at the root, and by default on an unreadable znode", async () => {
    await expect(walk(client, "/none")).rejects.toMatchObject({ code: "NONODE" });
    const locked = tree({ "/": ["l"], "/l": null });
    await expect(walk(locked, "/")).rejects.toMatchObject({ code: "NOAUTH" });
    const denied: string[] = [];
    await walk(locked, "/", { onDenied: (path) => denied.push(path) });
    expect(denied).toEqual(["/l"]);
  });

  it("stops when it is aborted", async () => {
    await expect(walk(client, "/", { signal: AbortSignal.abort(new Error("enough")) })).rejects.toThrow(
      "enough",
    );
  });
});

describe("tab", () => {
  const client = tree({ "/": ["app", "apple", "b"], "/app": ["one"] });
  const names = ["get", "getAcl", "ls"];

  it.each([
    ["ge", [["get", "getAcl"], "ge"]],
    ["ls /ap", [["/app", "/apple"], "/ap"]],
    ["ls /app/", [["/app/one"], "/app/"]],
    ["ls '/ap", [["/app", "/apple"], "/ap"]],
    ["ls /none/x", [[], "/none/x"]],
    ["ls x", [[], "x"]],
    ["", [names, ""]],
  ])("%j", async (line, expected) => {
    expect(await complete(line, names, client)).toEqual(expected);
  });

  it("offers no paths without a connection", async () => {
    expect(await complete("ls /", names, undefined)).toEqual([[], "/"]);
  });
});

describe("tracking of active watches", () => {
  it("consumes one-shot watches, but not persistent ones", () => {
    const ledger = new WatchLedger();
    for (const kind of ["data", "children", "persistent", "persistent-recursive"] as const)
      ledger.set(kind, "/a");
    ledger.fired("childrenChanged", "/a");
    ledger.fired("dataChanged", "/b");
    expect([ledger.has("children", "/a"), ledger.has("data", "/a")]).toEqual([false, true]);
    expect(ledger.remove("any", "/a")).toEqual(["DataWatchRemoved", "PersistentWatchRemoved"]);
    expect(ledger.has("any", "/a")).toBe(false);
  });
});

describe("find -name", () => {
  it("supports only the wildcards * and ?", () => {
    expect(matchesGlob("a*.b?", "axx.bc")).toBe(true);
    expect(matchesGlob("a.b", "axb")).toBe(false);
    expect(matchesGlob("[a]", "a")).toBe(false);
  });

  it("matches whole names, and a star matches any length", () => {
    const names = ["", "ab", "aab", "abab", "aba", "b"];
    expect(names.filter((name) => matchesGlob("*ab", name))).toEqual(["ab", "aab", "abab"]);
    expect(names.filter((name) => matchesGlob("a??**", name))).toEqual(["aab", "abab", "aba"]);
  });

  it("terminates on a pattern with many stars", () => {
    expect(matchesGlob(`${"*a".repeat(40)}b`, "a".repeat(100))).toBe(false);
  });
});

describe("export file validation", () => {
  const good = { format: "menagerie-znodes/1", root: "/a", znodes: [{ path: "", data: null }] };

  it("accepts a valid file", () => {
    expect(parseExport(JSON.stringify(good), "f").znodes).toHaveLength(1);
  });

  it.each([
    ["{", /^f is not JSON: .+ Correct it, or export again$/],
    ["[]", /^f is not an export/],
    [JSON.stringify({ ...good, format: "x" }), /^f is not an export/],
    [JSON.stringify({ ...good, znodes: [{ path: 1, data: "" }] }), /^f, znode 1: path/],
    [JSON.stringify({ ...good, znodes: [{ path: "/a/../b", data: "" }] }), /relative path segment/],
    [JSON.stringify({ ...good, znodes: [null] }), /^f, znode 1: path/],
    [JSON.stringify({ ...good, znodes: [{ path: "/a", data: 5 }] }), /data must be a string or null/],
    [JSON.stringify({ ...good, znodes: [{ path: "/a", data: "", acl: ["x"] }] }), /acl must be a list/],
  ])("%s", (text, message) => {
    expect(() => parseExport(text, "f")).toThrow(message);
  });
});
