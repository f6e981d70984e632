import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { type Client, op } from "../../../src/client/index.ts";

/** Settings that give small files, several snapshots and logs, and sessions that outlive a test. */
export const SETTINGS = {
  preAllocSize: "1",
  snapCount: "20",
  extendedTypesEnabled: "true",
  maxSessionTimeout: "3600000",
};

export const PASSWORD = "s3cr3t";

/** The options of a client that may read everything that {@link fill} writes. */
export const OWNER = { auth: [{ scheme: "digest", auth: `ann:${PASSWORD}` }], sessionTimeoutMs: 3_600_000 };

/** The configuration of a server that is its own seed. Only the recording starts it. */
export const seedConfig = (dataDir: string): string =>
  `dataDir=${dataDir}\ninitLimit=10\nsyncLimit=5\nadmin.enableServer=false\nmember.id=1\n` +
  "member.seeds=127.0.0.1:21810\nmember.address=127.0.0.1:21812:21813;21810\n";

/** Writes every kind of znode below `root`. */
export async function fill(zk: Client, root: string): Promise<void> {
  await zk.create(root, { data: null });
  await zk.create(`${root}/dépôt 数据`, { data: Uint8Array.of(0, 255, 128) });
  await zk.create(`${root}/ttl`, { mode: "persistent-ttl", ttlMs: 60_000 });
  await zk.create(`${root}/container`, { mode: "container" });
  // Children keep the server from deleting those two.
  await zk.create(`${root}/ttl/n-`, { mode: "persistent-sequential" });
  await zk.create(`${root}/container/ephemeral`, { mode: "ephemeral" });
  await zk.multi([op.create(`${root}/private`), op.set(`${root}/private`, "a"), op.create(`${root}/gone`)]);
  await zk.setAcl(`${root}/private`, [{ perms: 31, id: { scheme: "auth", id: "" } }]);
  await zk.delete(`${root}/gone`);
}

/** One line for each znode outside /zookeeper, with its data, its ACL and its whole Stat. */
export async function listing(zk: Client, parent = ""): Promise<string[]> {
  const lines: string[] = [];
  for (const name of (await zk.children(parent || "/")).children.toSorted()) {
    const path = `${parent}/${name}`;
    if (path === "/zookeeper") continue;
    const { data, stat } = await zk.get(path);
    const acl = (await zk.getAcl(path)).acl.map(({ id, perms }) => `${id.scheme}:${id.id}:${perms}`);
    const fields = Object.entries(stat).map(([key, value]) => `${key}=${value}`);
    lines.push(`${path} data=${data && Buffer.from(data).toString("hex")} ${acl} ${fields.sort().join(" ")}`);
    lines.push(...(await listing(zk, path)));
  }
  return lines;
}

/** Runs the built `menagerie` of the working directory. Resolves with its output, and rejects unless it exits with 0. */
export async function menagerie(args: readonly string[], input = "", variables = {}): Promise<string> {
  const running = promisify(execFile)(process.execPath, ["dist/bin/menagerie.js", ...args], {
    env: { ...process.env, ...variables },
  });
  running.child.stdin!.end(input);
  return (await running).stdout;
}

/** Runs one line in the shell, as {@link OWNER}. */
export function shell(servers: string, line: string): Promise<string> {
  return menagerie(["cli", "-server", servers], `addauth digest ann:${PASSWORD}\n${line}\n`);
}

/** Runs a subcommand of `menagerie rule`, as {@link OWNER}. */
export function rule(servers: string, line: string): Promise<string> {
  return menagerie(["rule", ...line.split(" "), "--server", servers], "", {
    MENAGERIE_AUTH: `ann:${PASSWORD}`,
  });
}
