// The table of front ends: for each action, how a user does it through each front end that offers it.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { exportLines } from "../../../src/actions/export/export-file.ts";
import type { SubtreeExport } from "../../../src/actions/export/export-format.ts";
import { planImport } from "../../../src/actions/import/import-plan.ts";
import { pageTarget, writeFromPage } from "../../../src/dashboard/shared/page-import.ts";
import { zxidText } from "../../../src/protocol/zxid.ts";
import { NEVER_ABORTED } from "../clients/action-world.ts";
import { apiClient } from "../clients/api-client.ts";
import { DashboardCaller } from "../dashboard/api-caller.ts";
import { startWithDashboard } from "../dashboard/in-process.ts";
import { runMenagerie } from "./run-menagerie.ts";
import { runShell } from "./run-shell.ts";

/** A server with all front ends. `zk` has an identity that they and `anyone` lack. */
export async function startFrontEnds(...options: Parameters<typeof startWithDashboard>) {
  const server = await startWithDashboard(...options);
  const zk = await server.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  const dashboard = new DashboardCaller(server.port);
  await dashboard.signIn({ scheme: "none" });
  const directory = mkdtempSync(join(tmpdir(), "front-ends-"));
  return {
    address: server.address,
    zk,
    anyone: await server.client(),
    dashboard,
    directory,
    api: apiClient(server.port),
    get: (path: string) => fetch(`http://127.0.0.1:${server.port}${path}`),
    menagerie: (...args: string[]) => runMenagerie([...args, "--server", server.address]),
    shell: (...args: string[]) => runShell(server.address, args),
    async close() {
      rmSync(directory, { recursive: true });
      await server[Symbol.asyncDispose]();
    },
  };
}

export type FrontEnds = Awaited<ReturnType<typeof startFrontEnds>>;

/** What the front end has told the user about a failure, or undefined if it has reported success. */
type Failure = Promise<string | undefined>;
type Table<Args extends unknown[], Result = Failure> = Record<
  string,
  (at: FrontEnds, ...args: Args) => Result
>;

const thrown = (call: Promise<unknown>): Failure =>
  call.then(
    () => undefined,
    (error: Error) => error.message,
  );

async function printed(run: Promise<{ code: number; out: string; err: string }>): Failure {
  const { code, out, err } = await run;
  // Apache's shell has the exit code 0 after these messages.
  return code === 0 && !/Failed to delete|KeeperErrorCode/.test(out + err) ? undefined : out + err;
}

async function seen({ zk }: FrontEnds, path: string, field: "version" | "aversion" = "version") {
  const stat = (await zk.exists(path))!;
  return { path, czxid: zxidText(stat.czxid), version: stat[field] };
}

export const READS: Table<[path: string], Promise<Buffer>> = {
  async menagerie({ address }, path) {
    const chunks: Uint8Array[] = [];
    const output = { out: (bytes: string | Uint8Array) => chunks.push(Buffer.from(bytes)), err() {} };
    await runMenagerie(["get", path, "--server", address], { output });
    return Buffer.concat(chunks);
  },
  shell: async (at, path) => Buffer.from(lastLine((await at.shell("get", "-b", path)).out), "base64"),
  dashboard: async (at, path) => Buffer.from((await at.dashboard.call("znode", { path })).data!, "base64"),
  "HTTP API": async (at, path) => Buffer.from(await (await at.get(`/v1/znodes${path}?raw`)).arrayBuffer()),
};

const lastLine = (text: string) => text.trimEnd().split("\n").at(-1)!;

/** Each resolves with the value at a point in time, or with the reason why there is none. */
export const PAST_READS: Table<[path: string, time: string], Promise<string>> = {
  menagerie: (at, path, time) =>
    at.menagerie("get", path, "--at", time).then(({ code, out, err }) => lastLine(code ? err : out)),
  shell: (at, path, time) =>
    at.shell("get", path, "--at", time).then(({ code, out, err }) => (code ? err : lastLine(out))),
  dashboard: ({ dashboard }, path, at) =>
    dashboard.call("past", { path, at }).then(
      ({ znodes }) => (znodes[0] as { data: string }).data,
      (error: Error) => error.message,
    ),
  async "HTTP API"(at, path, time) {
    const text = await (await at.get(`/v1/history/state?path=${path}&at=${time}`)).text();
    const lines = text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line));
    return lines.find(({ type }) => type === "znode")?.data ?? text;
  },
};

/** Each resolves with all that the front end has returned. */
export const SUBTREE_READS: Table<[path: string], Promise<string>> = {
  menagerie: async (at, path) => (await at.menagerie("export", path, "-")).out,
  shell: async (at, path) => (await at.shell("ls", "-R", path)).out,
  dashboard: async (at, path) => JSON.stringify(await at.dashboard.pieces("export", { path })),
  "HTTP API": async (at, path) => (await at.get(`/v1/znodes${path}?recursive`)).text(),
};

export const WRITES: Table<[path: string, text: string, version: number]> = {
  menagerie: (at, path, text, version) =>
    printed(at.menagerie("set", path, text, "--if-version", `${version}`)),
  shell: (at, path, text, version) => printed(at.shell("set", "-v", `${version}`, path, text)),
  dashboard: async (at, path, text, version) =>
    thrown(at.dashboard.call("set", { ...(await seen(at, path)), version, data: btoa(text) })),
  "HTTP API": async (at, path, data, version) =>
    (await at.api(`PUT /v1/znodes${path}`, { data, version })).message,
};

export const DELETES: Table<[path: string]> = {
  menagerie: (at, path) => printed(at.menagerie("delete", "-R", path)),
  shell: (at, path) => printed(at.shell("deleteall", path)),
  dashboard: async (at, path) =>
    thrown(at.dashboard.pieces("delete", { ...(await seen(at, path)), scope: "subtree" })),
  "HTTP API": async (at, path) => (await at.api(`DELETE /v1/znodes${path}?recursive`)).message,
};

export const MATCH_DELETES: Table<[path: string, name: string]> = {
  menagerie: (at, path, name) => printed(at.menagerie("find", path, "--name", name, "--delete", "--yes")),
};

interface UndoRequest {
  readonly zxid?: string | undefined;
  readonly from?: string;
  /** Whether the user confirms old ACLs that allow more. Default: true. */
  readonly widenAcls?: boolean;
}

/** Without a zxid or a point in time, each brings back the deleted subtree. */
export const UNDOS: Table<[path: string, what?: UndoRequest]> = {
  menagerie: (at, path, what) => printed(at.menagerie(...undoLine(path, what))),
  shell: (at, path, what) => printed(at.shell(...undoLine(path, what))),
  async dashboard({ dashboard }, path, { zxid, from, widenAcls = true } = {}) {
    const [choices] = (zxid ?? from) === undefined ? await dashboard.pieces("restoreChoices", { path }) : [];
    const target = { path, scope: "subtree", zxid, asOf: choices?.asOf };
    const preview = dashboard.pieces("restorePlan", { ...target, from }).then(([plan]) => plan!);
    return thrown(
      preview.then(({ from, to, fingerprint }) =>
        dashboard.pieces("restore", { ...target, from, to, fingerprint, widenAcls }),
      ),
    );
  },
};

/** Each resolves with the notes about the undo, unless the front end fails. */
export const UNDO_DRY_RUNS: Table<[path: string, from: string], Promise<string>> = {
  menagerie: (at, path, from) => notesOf(at.menagerie("undo", path, "--from", from, "--dry-run")),
  shell: (at, path, from) => notesOf(at.shell("undo", path, "--from", from, "--dry-run")),
  dashboard: async ({ dashboard }, path, from) =>
    (await dashboard.pieces("restorePlan", { path, scope: "subtree", from }))[0]!.notes.join(),
};

async function notesOf(run: Promise<{ code: number; err: string }>): Promise<string> {
  const { code, err } = await run;
  if (code !== 0) throw new Error(err);
  return err;
}

function undoLine(path: string, { zxid, from, widenAcls = true }: UndoRequest = {}): string[] {
  const confirmations = widenAcls ? ["--yes", "--widen-acls"] : ["--yes"];
  return ["undo", ...(from === undefined ? [] : ["--from", from]), zxid ?? path, ...confirmations];
}

export const ACL_CHANGES: Table<[path: string, acl: string]> = {
  menagerie: (at, path, acl) => printed(at.menagerie("acl", "set", "-R", path, acl)),
  shell: (at, path, acl) => printed(at.shell("setAcl", "-R", path, acl)),
  dashboard: async (at, path, acl) =>
    thrown(at.dashboard.pieces("setAclOfSubtree", { ...(await seen(at, path, "aversion")), acl: [acl] })),
};

export const MOVES: Table<[path: string, destination: string, isDryRun?: boolean]> = {
  menagerie: (at, path, destination, isDryRun) =>
    printed(at.menagerie("move", path, destination, ...(isDryRun ? ["--dry-run"] : []))),
  async dashboard(at, path, destination, isDryRun) {
    const run = isDryRun ? "preview" : "write";
    return thrown(at.dashboard.pieces("copy", { ...(await seen(at, path)), destination, mode: "move", run }));
  },
};

export const PAUSES: Table<[queue: string, action: "pause" | "resume"]> = {
  menagerie: (at, queue, action) => printed(at.menagerie("apps", action, queue)),
  dashboard: ({ dashboard }, path, action) => thrown(dashboard.call("pause", { path, action })),
};

export const IMPORTS: Table<[exported: SubtreeExport, isDryRun?: boolean]> = {
  menagerie: (at, exported, isDryRun) =>
    printed(at.menagerie("import", fileOf(at, exported), ...(isDryRun ? ["--dry-run"] : []))),
  shell: (at, exported, isDryRun) =>
    printed(at.shell("import", ...(isDryRun ? ["-n"] : []), fileOf(at, exported), exported.root)),
  dashboard({ dashboard }, exported, isDryRun) {
    const call = dashboard.call.bind(dashboard);
    const { root } = exported;
    const signal = NEVER_ABORTED;
    const plan = planImport(pageTarget(call), exported, { root, existing: "keep", signal });
    return thrown(isDryRun ? plan : plan.then((checked) => writeFromPage(call, root, checked, { signal })));
  },
};

function fileOf({ directory }: FrontEnds, exported: SubtreeExport): string {
  writeFileSync(join(directory, "import.json"), exportLines(exported).join(""));
  return join(directory, "import.json");
}
