import { describe, expect, it } from "vitest";
import type { CrashKind, VirtualDisk } from "../../sim/virtual/virtual-disk.ts";
import { createPrng } from "../../src/base/prng.ts";
import type { Config } from "../../src/config/config.ts";
import { resolveConfig } from "../../src/config/resolve/resolve-config.ts";
import { parseJvmFlags, readSettings } from "../../src/config/settings.ts";
import { formatMembership, parseMembershipText } from "../../src/core/quorum/membership-text.ts";
import { prepareMember } from "../../src/server/ensemble/member-start.ts";
import { MembershipFiles } from "../../src/server/ensemble/membership-files.ts";
import { newDisk, openDirectory } from "../support/data/storage.ts";
import { serverContext } from "../support/servers/server-parts.ts";

/**
 * The power fails at every write boundary while a configuration is proposed and then committed. The next start must
 * read a complete configuration: the old or the new committed one, and never an older one than was stored.
 */

const CONFIG_FILE = "/conf/zoo.cfg";
const LINES = [1, 2, 3].map((id) => `server.${id}=host${id}:2888:3888:participant;0.0.0.0:2181`);
const STATIC = [
  "# ours",
  "dataDir=/data",
  "initLimit=5",
  "syncLimit=2",
  "reconfigEnabled=true",
  ...LINES,
  "",
].join("\n");
const RULES = { allowsSeveralAddresses: false, hasOracle: false };
const FIRST = parseMembershipText(`${LINES.join("\n")}\nversion=100000000`, RULES);
const SECOND = parseMembershipText(`${LINES.slice(0, 2).join("\n")}\nversion=100000005`, RULES);

/** Returns the configuration that a server would read at startup. */
function load(disk: VirtualDisk): Config {
  return resolveConfig({
    configFile: CONFIG_FILE,
    settings: readSettings(CONFIG_FILE, disk.get(CONFIG_FILE)!),
    flags: parseJvmFlags([]),
    readFile: (path) => (path === "/data/myid" ? Buffer.from("1") : disk.get(path)),
  });
}

/** Performs the server's writes for two reconfigs. Returns the step after which the power failed. */
async function live(disk: VirtualDisk): Promise<number> {
  let steps = 0;
  try {
    const files = new MembershipFiles(load(disk), disk);
    await files.backUp();
    await files.store({ committed: load(disk).ensemble.membership!, lastSeen: FIRST });
    steps++;
    await files.store({ committed: FIRST, lastSeen: null });
    steps++;
    await files.store({ committed: FIRST, lastSeen: SECOND });
    steps++;
    await files.store({ committed: SECOND, lastSeen: null });
    steps++;
  } catch {
    // The power is off.
  }
  return steps;
}

describe("a power failure at every write boundary of reconfigs", () => {
  it.each<CrashKind>(["lost", "kept", "torn", "reordered"])("unsynced writes %s", async (kind) => {
    for (let cutAt = 0; ; cutAt++) {
      const rng = createPrng(cutAt + 1);
      const disk = newDisk();
      disk.put(CONFIG_FILE, Buffer.from(STATIC));
      disk.cutPowerAt(disk.changes + cutAt);
      const steps = await live(disk);
      const rebooted = disk.reboot(kind, rng);
      const { membership, lastSeenMembership } = load(rebooted).ensemble;
      const version = membership!.version;
      const known = version === 0 ? { ...FIRST, version } : version === FIRST.version ? FIRST : SECOND;
      expect(formatMembership(membership!)).toBe(formatMembership(known));
      expect(version).toBeGreaterThanOrEqual([0, 0, FIRST.version, FIRST.version, SECOND.version][steps]!);
      // A proposal is ignored while the static file still lists the servers. It has the same servers.
      const stored = Math.max(version, lastSeenMembership?.version ?? 0);
      expect(stored).toBeGreaterThanOrEqual([0, 0, FIRST.version, SECOND.version, SECOND.version][steps]!);
      // The remaining steps must succeed from any surviving state.
      await live(rebooted);
      const files = new MembershipFiles(load(rebooted), rebooted);
      await files.store({ committed: SECOND, lastSeen: null });
      const last = load(rebooted.reboot("lost", rng)).ensemble;
      expect([last.membership!.version, last.lastSeenMembership]).toEqual([SECOND.version, null]);
      if (steps === 4) return;
    }
  });
});

it("clientPort is removed from the static file once the server's line has the client address", async () => {
  const disk = newDisk();
  disk.put(CONFIG_FILE, Buffer.from(`${STATIC}clientPort=2181\n`));
  await new MembershipFiles(load(disk), disk).store({ committed: FIRST, lastSeen: null });
  expect(Buffer.from(disk.get(CONFIG_FILE)!).toString()).not.toContain("clientPort");
});

it("a proposal that a killed process has dropped does not reappear after the next start", async () => {
  const disk = newDisk();
  disk.put(CONFIG_FILE, Buffer.from(STATIC));
  await new MembershipFiles(load(disk), disk).store({ committed: FIRST, lastSeen: SECOND });
  await disk.remove(`${CONFIG_FILE}.dynamic.next`);
  const { ports, storage } = serverContext({
    ports: { disk },
    storage: { directory: await openDirectory(disk) },
  });
  await prepareMember(load(disk), ports, storage);
  expect(load(disk.reboot("lost")).ensemble.lastSeenMembership).toBeNull();
});
