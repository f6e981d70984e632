import { expect, test } from "vitest";
import type { DiskFile } from "../../../src/base/ports.ts";
import { nodeTimer } from "../../../src/server/node-ports.ts";
import { MemoryDisk } from "../../../src/testing/memory-disk.ts";
import { MemoryNetwork } from "../../../src/testing/memory-network.ts";
import { EXPORTER, scrape } from "../../support/clients/scrape.ts";
import { type AdminFixture, startWithAdmin } from "../../support/servers/admin-server.ts";
import { until } from "../../support/until.ts";

/** A disk whose writes a test can pause. */
class HeldDisk extends MemoryDisk {
  held: (() => void)[] | undefined;

  override async create(path: string): Promise<DiskFile> {
    const file = await super.create(path);
    const write = file.write.bind(file);
    file.write = async (bytes, position) => {
      await new Promise<void>((resume) => (this.held ? this.held.push(resume) : resume()));
      await write(bytes, position);
    };
    return file;
  }

  release(): void {
    for (const resume of this.held ?? []) resume();
    this.held = undefined;
  }
}

async function membersOf({ client }: AdminFixture): Promise<string> {
  const { data } = await (await client()).get("/zookeeper/config");
  return Buffer.from(data ?? []).toString();
}

test("a standalone server does not advertise the ensemble whose snapshot it has restored", async () => {
  const entries = {
    initLimit: "20",
    syncLimit: "20",
    standaloneEnabled: "false",
    "server.1": "zk1:2888:3888",
  };
  const member = await startWithAdmin(entries, { network: new MemoryNetwork(nodeTimer).at("zk1") }, 1);
  await until("the member serves", async () => (await member.http("/health/ready")).ok, 20_000);
  expect(await membersOf(member)).toContain("zk1");

  const disk = new MemoryDisk();
  const standalone = await startWithAdmin({}, { disk });
  expect(await standalone.restore(await member.snapshot())).toMatchObject({ status: 200 });
  expect(await membersOf(standalone)).toBe("");
  await standalone.server.close();
  expect(await membersOf(await startWithAdmin({}, { disk }))).toBe("");
});

test("per-stage latencies are still recorded after a restore has interrupted the measured write", async () => {
  const disk = new HeldDisk();
  const { server, client, snapshot, restore } = await startWithAdmin(EXPORTER, { disk });
  const backup = await snapshot();
  const writer = await client();
  disk.held = [];
  const cutOff = writer.create("/cut-off").catch(() => "failed");
  await until("the write reaches the disk", () => disk.held!.length > 0, 20_000);
  const restored = restore(backup);
  expect(await cutOff).toBe("failed");
  disk.release();
  expect(await restored).toMatchObject({ status: 200 });

  const zk = await client();
  expect(await zk.exists("/cut-off")).toBeNull();
  const isMeasured = async () => {
    await zk.set("/", "x");
    const { values } = await scrape(server.metricsPort);
    return values.has('menagerie_request_stage_seconds_count{kind="write",stage="reply"}');
  };
  await until("a write is measured", isMeasured, 20_000);
});
