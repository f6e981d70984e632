// What the shell carries from its arguments to its sessions, and from one command to the next.

import { Readable } from "node:stream";
import { afterEach, expect, test, vi } from "vitest";
import { processOutput } from "../../../../../src/cli/print/output.ts";
import { CallFailure } from "../../../../../src/cli/session/failure.ts";
import { shellCommand } from "../../../../../src/cli/shell/menagerie-cli.ts";
import { runZkCli } from "../../../../../src/cli/shell/run-zk-cli.ts";
import { missingForKerberos } from "../../../../../src/cli/shell/session/kerberos-check.ts";
import { Shell } from "../../../../../src/cli/shell/shell.ts";
import { complete } from "../../../../../src/cli/shell/terminal/completion.ts";
import { Host } from "../../../../../src/client/host.ts";
import { AuthFailedError, ClosedError } from "../../../../../src/client/index.ts";
import { KerberosLogin } from "../../../../../src/client/kerberos-login.ts";
import { Watch } from "../../../../../src/client/watch.ts";
import { ZXID_NONE } from "../../../../../src/protocol/zxid.ts";
import { MissingTicketError } from "../../../../../src/transport/kerberos/async-sasl.ts";
import { KerberosUser } from "../../../../../src/transport/kerberos/kerberos-user.ts";
import { FakeLog } from "../../../../support/admin/fake-admin-view.ts";
import { shellSession, stubClient } from "../../../../support/cli/shell-session.ts";
import { ABORTED, NEVER_ABORTED } from "../../../../support/clients/action-world.ts";
import { keeperError } from "../../../../support/clients/replies.ts";

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

test("connect closes the session, and by default returns to the latest servers", async () => {
  const open = vi.fn((_server: string) => stubClient());
  const { run } = shellSession(open);
  for (const line of ["connect b:2", "connect c:0", "connect"]) await run(line);
  expect(open.mock.calls.map(([server]) => server)).toEqual(["a:1", "b:2", "b:2"]);
  expect(open.mock.results.map(({ value }) => value.state)).toEqual(["closed", "closed", "connected"]);
});

test("the first command reports a rejected login, and later ones that there is no session", async () => {
  const sync = () => Promise.reject(new AuthFailedError("wrong password"));
  const { shell, run } = shellSession(() => stubClient({ sync }, "authFailed"));
  for (const _ of [1, 2]) {
    expect(await run("sync /")).toContain("wrong password");
    expect(await run("sync / --json")).toEqual(['{"error":{"message":"Not connected"}}']);
    expect(shell.exitCode).toBe(1);
    await run("redo 0");
    expect(shell.exitCode).toBe(1);
    await shell.connect(undefined);
  }
});

test("Ctrl-C ends only the current command's wait for a connection, and redo keeps the exit code", async () => {
  const client = stubClient({ sync: async () => {} }, "suspended");
  const { shell, run } = shellSession(() => client);
  for (const line of ["sync /", "redo 0"])
    expect([await run(line, ABORTED), shell.exitCode]).toEqual([["Interrupted"], 1]);
  const last = run("redo 0", NEVER_ABORTED);
  client.enter("connectedReadOnly");
  expect([(await last).at(-1), shell.exitCode]).toEqual(["Sync is OK", 0]);
});

test("JSON output has the events of watches but not of the connection, and -l needs no server", async () => {
  const client = stubClient();
  const { shell, run } = shellSession(() => client, true);
  shell.connection!.watcher("data", "/a");
  client.enter("suspended");
  expect((await run("removewatches /a -l")).map((line) => JSON.parse(line))).toEqual([
    { event: { state: "SyncConnected", type: "DataWatchRemoved", path: "/a" } },
    { path: "/a", kind: "any" },
  ]);
});

/** Keeps the program from connecting and from printing. */
function offlineProgram() {
  vi.spyOn(processOutput, "out").mockReturnValue();
  return {
    err: vi.spyOn(processOutput, "err").mockReturnValue(),
    start: vi.spyOn(Shell.prototype, "start").mockReturnValue(),
    runArgs: vi.spyOn(Shell.prototype, "runArgs").mockResolvedValue(),
  };
}

test("all credentials go to the named servers, and to no others", async () => {
  const { start } = offlineProgram();
  const args = "--auth a:1 -server b:2 --auth=b:2 -r version".split(" ");
  await shellCommand({ args, variables: { MENAGERIE_SERVER: "a:1" } });
  const { optionsFor } = (start.mock.contexts[0] as Shell).options;
  expect(optionsFor!("b:2")).toMatchObject({ auth: [{ auth: "a:1" }, { auth: "b:2" }], readOnly: "allowed" });
  expect(optionsFor!("a:1").auth).toBeUndefined();
});

test.each([
  [
    "--dry-run --password=secret deleteall /app",
    "unknown option --dry-run --password=.... Remove it, or see --help",
  ],
  ["-timeout", "no argument found for option -timeout"],
])("the shell does not start with %s", async (line, problem) => {
  const { start, err } = offlineProgram();
  expect(await shellCommand({ args: line.split(" "), variables: { MENAGERIE_SERVER: "a:1" } })).toBe(1);
  expect(err.mock.calls).toEqual([[`Error: ${problem}\n`]]);
  expect(start).not.toHaveBeenCalled();
});

test("the client configuration of the environment applies together with its server", async () => {
  const { err } = offlineProgram();
  const variables = { MENAGERIE_SERVER: "a:1", MENAGERIE_CLIENT_CONFIGURATION: "missing.properties" };
  expect(await shellCommand({ args: ["version"], variables })).not.toBe(0);
  expect(err).toHaveBeenCalledWith(expect.stringContaining("missing.properties"));
});

test.each([[[]], [["version"]]])(
  "-waitforconnection %j runs nothing without a connection",
  async (command) => {
    const { runArgs } = offlineProgram();
    vi.spyOn(Shell.prototype, "awaitConnection").mockRejectedValue(new CallFailure("CONNECTIONLOSS"));
    const streams = { input: Readable.from(["version\n"]), output: processOutput, isTerminal: false };
    expect(await runZkCli(["-server", "a:1", "-waitforconnection", ...command], {}, streams)).toBe(1);
    expect(runArgs).not.toHaveBeenCalled();
  },
);

test("SIGINT aborts a single command", async () => {
  const { runArgs } = offlineProgram();
  const others = process.listeners("SIGINT");
  runArgs.mockImplementation(async () =>
    process.listeners("SIGINT").find((each) => !others.includes(each))!("SIGINT"),
  );
  await runZkCli(["-server", "a:1", "version"], {});
  expect(runArgs.mock.calls[0]![1]?.aborted).toBe(true);
  expect(process.listeners("SIGINT")).toEqual(others);
});

test.each([
  [undefined, new MissingTicketError("no ticket"), "no ticket"],
  [undefined, new Error("no KDC"), undefined],
  ["a.keytab", new MissingTicketError("no ticket"), undefined],
])("with the keytab %s and %s, Kerberos is skipped for the reason: %s", async (keyTab, error, reason) => {
  vi.spyOn(KerberosUser.prototype, "checkSetup").mockResolvedValue(undefined);
  vi.spyOn(KerberosLogin.prototype, "start").mockResolvedValue(error);
  expect(await missingForKerberos({ mechanism: "GSSAPI", keyTab }, "a")).toBe(reason);
});

test.each([
  ["quit", 127],
  ["redo", 0],
  ["help", 0],
])("after a failure, %s leaves the exit code %d", async (line, code) => {
  const { shell, run } = shellSession(() => stubClient());
  await run("nonsense");
  await run(line);
  expect(shell.exitCode).toBe(code);
});

test("help needs no session, and redo reads numbers as Java does", async () => {
  const { run } = shellSession(() => stubClient({}, "closed"));
  for (let at = 0; at < 8; at++) expect(await run("help")).not.toContain("Not connected");
  await run("help sync");
  for (const number of ["8", "010", "0x8", "#8"]) expect(await run(`redo ${number}`)).toContain("sync path");
});

test("advice concerns the current chroot, and is left out if its lookup fails", async () => {
  const exists = vi.fn().mockResolvedValueOnce(null).mockRejectedValue(new ClosedError("closed"));
  const get = () => Promise.reject(keeperError("NONODE", "/a"));
  const { run } = shellSession(() => stubClient({ exists, get }));
  await run("connect b:2/app");
  expect((await run("get /a"))[1]).toContain("The chroot /app does not exist");
  expect(await run("get /a")).toEqual(["Node does not exist: /a"]);
});

test("events are printed only while they are wanted, and gaps never", async () => {
  const watch = new Watch("/");
  const { run, printed } = shellSession(() => stubClient({ watch: async () => watch }, "connectedReadOnly"));
  await run("addWatch /");
  for (const [word, lines] of Object.entries({
    off: [],
    on: ["WatchedEvent state:ConnectedReadOnly type:NodeCreated path:/a"],
  })) {
    await run(`printwatches ${word}`);
    watch.deliver({ type: "gap", path: "/", reason: "overflow", afterZxid: undefined });
    watch.deliver({ type: "created", path: "/a", zxid: ZXID_NONE });
    expect(printed.slice(3)).toEqual(lines);
  }
});

test("watch without a count lasts as long as its session", async () => {
  const events = Object.assign(Array(3).fill({ type: "deleted", path: "/a" }), { close() {} });
  const { run } = shellSession(() => stubClient({ exists() {}, watch: () => events }));
  expect((await run("watch /"))[3]).toContain("the session has ended");
});

test("completions are sorted", async () => {
  const client = stubClient({ children: () => ({ children: ["b", "a", "C"] }) });
  expect(await complete("ls /", [], client)).toEqual([["/C", "/a", "/b"], "/"]);
});

test("TLS flags extend the client properties, also when they are read again", async () => {
  const { start } = offlineProgram();
  const variables = {
    CLIENT_JVMFLAGS: "-Dzookeeper.client.secure=false -Djava.security.auth.login.config=missing.jaas",
    JVMFLAGS: "-Dzookeeper.client.secure=true -Dzookeeper.ssl.enabledProtocols=TLSv1.3",
  };
  await runZkCli(["-server", "a:1", "version"], variables, undefined, {
    tls: { ca: "old", load: () => ({ ca: "new" }) },
  });
  const { optionsFor } = (start.mock.contexts[0] as Shell).options;
  const { tls } = optionsFor!("a:1");
  expect([tls, await tls!.load!()]).toMatchObject(
    ["old", "new"].map((ca) => ({ ca, minVersion: "TLSv1.3" })),
  );
});

test("the shell's client renews its deadlines, but not an expired session", async () => {
  const { start } = offlineProgram();
  await runZkCli(["-server", "a:1", "version"], {});
  // The client never dials.
  vi.spyOn(Host.prototype, "step").mockReturnValue();
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const client = (start.mock.contexts[0] as Shell).options.open("unused.invalid", new FakeLog());
  expect(client.connectionKey).toMatchObject({ renewalMs: 60_000, options: { afterExpiry: "end" } });
});

test("a query of history takes the options of the current servers", async () => {
  const { shell, run } = shellSession(() => stubClient());
  const { optionsFor } = Object.assign(shell.options, { optionsFor: vi.fn(() => ({})) });
  for (const line of ["connect b:2", "history / --last x"]) await run(line);
  expect(optionsFor.mock.calls).toEqual([["b:2"]]);
});
