// Changes a tree, its ensemble and an exported directory in a seeded order, and checks the export after every step.
import { chmodSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import { addRule, removeRules } from "../../../src/actions/rules.ts";
import { createPrng } from "../../../src/base/prng.ts";
import { DirectoryExport } from "../../../src/cli/directory/directory-export.ts";
import { StateFolder } from "../../../src/cli/directory/state-folder.ts";
import { type Client, CREATOR_ACL, connect, OPEN_ACL, op, parseAcl } from "../../../src/client/index.ts";
import { startTestServer, type TestServer } from "../../../src/testing/index.ts";
import { NEVER_ABORTED } from "../clients/action-world.ts";
import { directoryWith, filesIn, replacePauses } from "./directories.ts";

const LOGIN = { auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] };
const TOP = "/tenant/app";
/** The chroot of the export, and its root below that. */
const VIEWS = [
  ["", TOP],
  ["/tenant", "/app"],
  [TOP, "/"],
] as const;
/** One txn always gives these files the same value. */
const PAIR = ["left", "right"];
/** Neither lets everyone read. */
const PRIVATE_ACLS = [CREATOR_ACL, parseAcl("world:anyone:cdwa,ip:127.0.0.1:r")];

/** Runs each kind of step once in every round. */
export async function exportAgainstModel(seed: number, rounds: number): Promise<void> {
  const random = createPrng(seed);
  const dir = directoryWith();
  const [chroot, root] = VIEWS[seed % VIEWS.length]!;
  /** The values of the znodes, and those of the files that must stay or may stay without a znode. */
  const values = new Map<string, string>();
  const lost = new Map<string, string>();
  const held = new Map<string, string>();
  const privateNames = new Set<string>();
  const modes = new Map<string, number>();
  const log = [] as string[];
  let server: TestServer | undefined;
  let reader: Client | undefined;
  let zk: Client;
  let exporter: DirectoryExport;
  let rule: { id: string; name: string } | undefined;
  let serial = 0;
  let pausedMs = 0;
  let overtakes = 0;

  const at = (name: string): string => `${TOP}/${name}`;
  const named = (prefix: string): string[] => [...values.keys()].filter((name) => name.startsWith(prefix));
  const anyOf = <T>(items: readonly T[]): T => items[random.below(items.length)]!;
  const put = async (name: string): Promise<string> => {
    values.set(name, `${++serial}`);
    lost.delete(name);
    await zk.put(at(name), values.get(name)!, { parents: true });
    return name;
  };
  const anyFile = async (): Promise<string> => {
    if (named("conf/").length === 0) await put(`conf/${serial}`).then(() => check("a first file"));
    return anyOf(named("conf/"));
  };
  const writePair = (...deleted: string[]) => {
    serial++;
    for (const name of PAIR) values.set(name, `${serial}`);
    for (const name of deleted) values.delete(name);
    return zk.multi([
      ...PAIR.map((name) => op.set(at(name), `${serial}`)),
      ...deleted.map((name) => op.delete(at(name))),
    ]);
  };
  const register = () => {
    values.set(`live/${++serial}`, "address");
    return zk.create(at(`live/${serial}`), { data: "address", mode: "ephemeral" });
  };
  const remove = async (names: readonly string[]): Promise<void> => {
    for (const name of names) {
      if (name.startsWith("conf/")) held.set(name, values.get(name)!);
      values.delete(name);
      await zk.delete(at(name));
    }
  };
  const replaceInstance = () => remove(named("live/").slice(0, 1)).then(register);

  async function restart(): Promise<void> {
    await reader?.close();
    reader = await connect(server!.connectString + chroot, LOGIN);
    const get = reader.get.bind(reader);
    let reads: Promise<unknown> = Promise.resolve();
    const overtake = async (path: string) =>
      PAIR.some((name) => path.endsWith(name)) && overtakes-- > 0 && writePair();
    reader.get = (path) => {
      const read = reads
        .catch(() => {})
        .then(() => overtake(path))
        .then(() => get(path));
      reads = read;
      return read;
    };
    const state = new StateFolder(dir, root);
    await state.create();
    exporter = await DirectoryExport.open(reader, root, state, {
      signal: NEVER_ABORTED,
      onWarning: (text) => log.push(text),
    });
  }

  /** Applications come back first, and create the root. */
  async function newTree(): Promise<void> {
    for (const [name, value] of [...values, ...held]) if (name.startsWith("conf/")) lost.set(name, value);
    for (const each of [values, held, privateNames]) each.clear();
    await zk.put(at("live"), "", { parents: true });
    for (let count = 0; count < 3; count++) await register();
    for (const name of PAIR) await put(name);
    await writePair();
  }

  async function rebuild(): Promise<void> {
    await reader?.close();
    await server?.close();
    server = await startTestServer();
    zk = await server.connect(LOGIN);
    await zk.setAcl("/", CREATOR_ACL);
    rule = undefined;
    await newTree();
    await restart();
  }

  async function check(step: string): Promise<void> {
    pausedMs = 0;
    await exporter.update();
    expect(pausedMs, `${step}: changes wait`).toBeLessThanOrEqual(2000);
    const files = Object.fromEntries(Object.entries(filesIn(dir)).filter(([, value]) => value !== null));
    expect(files.left, `${step}: half a txn`).toBe(files.right);
    expect(files, `${step}: the files of a lost tree`).toMatchObject(Object.fromEntries(lost));
    expect(statSync(join(dir, "live")).isDirectory(), `${step}: a folder stays`).toBe(true);
    for (const each of [held, modes]) for (const name of each.keys()) if (!(name in files)) each.delete(name);
    expect(files, `${step}: the files`).toEqual(Object.fromEntries([...lost, ...held, ...values]));
    if (held.size > 0) expect(log.join(), step).toContain("Delaying the deletion");
    if (lost.size > 0) expect(log.join(), step).toContain("To accept the new tree");
    if (held.size + lost.size === 0) log.length = 0;
    for (const name of values.keys()) {
      const before = modes.get(name) ?? 0o644;
      const isPrivate = privateNames.has(name) || rule?.name === name;
      modes.set(name, isPrivate && before & 0o004 ? before & 0o700 : before);
      expect(statSync(join(dir, name)).mode & 0o777, `${step}: the mode of ${name}`).toBe(modes.get(name));
    }
  }

  const steps: Record<string, () => Promise<unknown>> = {
    restart,
    // Only the second ensemble is certain to repeat the zxids of its predecessor.
    async rebuildTwice() {
      await rebuild();
      await put(`conf/${serial}`);
      await check("the first rebuild");
      await rebuild();
    },
    // The manifest of release 0.4.0 does not identify the tree.
    async upgrade() {
      const file = join(dir, ".menagerie-export/manifest.json");
      const later = new Date((await zk.exists(TOP))!.ctime + 1000);
      writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), tree: undefined }));
      utimesSync(file, later, later);
      await restart();
    },
    replaceInstance,
    stopInstances: () => remove(named("live/")),
    recreateRoot: () => zk.deleteAll(TOP).then(newTree),
    addFile: () => put(`conf/${serial}`),
    deleteFile: async () => remove([await anyFile()]),
    deleteInTxn: async () => writePair(await anyFile()),
    restoreFile: async () => lost.size > 0 && put(anyOf([...lost.keys()])),
    overtakenTxn() {
      overtakes = 2;
      return writePair();
    },
    async acceptTree() {
      rmSync(join(dir, ".menagerie-export/lost-tree.json"), { force: true });
      for (const [name, value] of lost) held.set(name, value);
      lost.clear();
    },
    async waitForDeletions() {
      await exporter.updateCompletely();
      held.clear();
    },
    async changeAcls() {
      const opened = [...privateNames].filter((name) => values.has(name));
      for (const name of opened) await zk.setAcl(at(name), OPEN_ACL).then(() => put(name));
      privateNames.clear();
      for (const acl of PRIVATE_ACLS) {
        const name = await put(`conf/${serial}`);
        if (random.below(2)) await check("before an ACL");
        privateNames.add(name);
        await zk.setAcl(at(name), acl);
        await put(name);
      }
    },
    async gainAndLoseChild() {
      const name = await put(`conf/${serial}`);
      await check("before a child");
      modes.set(name, 0o640);
      chmodSync(join(dir, name), 0o640);
      await zk.create(at(`${name}/child`));
      await exporter.update();
      expect(statSync(join(dir, name, "zknode.data")).mode & 0o777).toBe(0o640);
      await zk.multi([op.delete(at(`${name}/child`)), op.set(at(name), values.get(name)!)]);
      await steps.waitForDeletions!();
    },
    async changeRule() {
      if (rule !== undefined) await removeRules(zk, [rule.id]);
      const name = await put(`conf/${serial}`);
      if (random.below(2)) await check("before a rule");
      rule = { name, id: await addRule(zk, { rule: `subtree ${at(name)} read=ip:127.0.0.1` }) };
    },
    async changeMode() {
      const name = await anyFile();
      modes.set(name, anyOf([0o600, 0o640, 0o755]));
      chmodSync(join(dir, name), modes.get(name)!);
      await put(name);
    },
  };

  const umask = process.umask(0o022);
  onTestFinished(async () => {
    process.umask(umask);
    await reader?.close();
    await server?.close();
  });
  // A rolling deployment goes on whenever the export waits.
  replacePauses((ms) => (pausedMs += ms) < 20_000 && replaceInstance());
  await rebuild();
  for (const name of "abc") await put(`conf/${name}`);
  await check("start");
  for (let round = 0; round < rounds; round++)
    for (const names = Object.keys(steps); names.length > 0;) {
      const [name] = names.splice(random.below(names.length), 1);
      await steps[name!]!();
      await check(`round ${round}, ${name}`);
    }
}
