import { describe, expect, test, vi } from "vitest";
import type { Disk } from "../../../../src/base/ports.ts";
import { Int64 } from "../../../../src/protocol/int64.ts";
import { JuteError } from "../../../../src/protocol/jute-reader.ts";
import { JuteWriter } from "../../../../src/protocol/jute-writer.ts";
import { StatPersisted } from "../../../../src/protocol/records/data.ts";
import { snapshotName } from "../../../../src/storage/directory/file-names.ts";
import { gatedDisk } from "../../../../src/storage/gated-disk.ts";
import { SetAside, UNKNOWN_DROP } from "../../../../src/storage/set-aside/set-aside.ts";
import { setName } from "../../../../src/storage/set-aside/set-names.ts";
import { SnappyDecoder, SnappyEncoder } from "../../../../src/storage/snapshot/snappy-stream.ts";
import { NewerSnapshotError, SnapshotDecoder } from "../../../../src/storage/snapshot/snapshot-decoder.ts";
import {
  LAST_ZXID_BYTES,
  SnapshotEncoder,
  TruncatedSnapshotError,
} from "../../../../src/storage/snapshot/snapshot-format.ts";
import { installSnapshot } from "../../../../src/storage/snapshot/snapshot-install.ts";
import type { SnapshotSource } from "../../../../src/storage/snapshot/snapshot-port.ts";
import { NOWHERE, readSnapshot, verifySnapshot } from "../../../../src/storage/snapshot/snapshot-reader.ts";
import { SnapshotStore, type SnapshotStoreOptions } from "../../../../src/storage/snapshot/snapshot-store.ts";
import { MemoryDisk } from "../../../../src/testing/memory-disk.ts";
import { setsOn } from "../../../support/data/set-aside.ts";
import { newDisk, openDirectory, range, TURNS, zx } from "../../../support/data/storage.ts";
import { hasSettled, nextTurn } from "../../../support/held-calls.ts";

const DIR = "/data/version-2";
const STAT = {
  czxid: zx(2 ** 31),
  mzxid: zx(2 ** 40),
  ctime: 2 ** 32 - 1,
  mtime: -5,
  version: -2,
  cversion: -3,
  aversion: -4,
  ephemeralOwner: new Int64(0, 7),
  pzxid: zx(3),
};

/** A snapshot that begins at zxid 5 and ends at 9, with a node for each value. */
function sourceOf(values: readonly (Buffer | null)[] = []): SnapshotSource {
  let at = 0;
  return {
    zxid: zx(5),
    digest: () => undefined,
    lastProcessedZxid: () => zx(9),
    writeNext(out) {
      if (at === 0) out.writeLong(0);
      out.writeString(at === values.length ? "/" : `/${at}`);
      if (at === values.length) return true;
      out.writeBuffer(values[at++] ?? null);
      out.writeLong(-1);
      StatPersisted.write(out, STAT);
      return false;
    },
  };
}

function encoded(values: readonly (Buffer | null)[]): Buffer {
  const out = new JuteWriter();
  const encoder = new SnapshotEncoder(sourceOf(values), { isLastZxidWritten: true });
  while (!encoder.step(out, 100));
  return Buffer.from(out.bytes());
}

async function open(options: Partial<SnapshotStoreOptions> = {}, disk: Disk = newDisk()) {
  const directory = await openDirectory(disk);
  return { disk, directory, store: new SnapshotStore({ disk, timer: TURNS, directory: DIR, ...options }) };
}

describe("a value above 128 MiB", () => {
  const file = { name: "snapshot.5", zxid: zx(5), compression: "" } as const;

  test("is verified and read without a higher limit, but not buffered from a damaged file", async () => {
    const bytes = encoded([Buffer.alloc(2 ** 27 + 1), Buffer.from("next")]);
    const disk = Object.assign(new MemoryDisk(), {
      openRead: async () => ({
        size: bytes.length,
        read: async (into: Uint8Array, position: number) => bytes.copy(into, 0, position),
        close: async () => {},
      }),
    });
    const options = { disk, directory: DIR };
    const lengths: unknown[] = [];
    const read = () =>
      readSnapshot(file, { ...NOWHERE, node: (_, data) => void lengths.push(data?.length) }, options);
    expect(await verifySnapshot(file, options)).toBeUndefined();
    await read();
    expect(lengths).toEqual([2 ** 27 + 1, 4]);

    bytes[2 ** 26] = 1;
    using allocate = vi.spyOn(Buffer, "allocUnsafe");
    await expect(read()).rejects.toThrow(JuteError);
    expect(Math.max(...allocate.mock.calls.map(([size]) => size))).toBeLessThan(2 ** 22);
  });
});

describe("the decoder", () => {
  test("returns every field, wherever the input is split", () => {
    const values = [null, Buffer.alloc(0), Buffer.from("longer than the limit")];
    const bytes = new Uint8Array(encoded(values));
    for (const at of range(0, bytes.length)) {
      const nodes: unknown[] = [];
      const decoder = new SnapshotDecoder(
        {
          ...NOWHERE,
          node: (path, data, acl, stat) => void nodes.push([path, data && Buffer.from(data), acl, stat]),
        },
        { fieldBytesMax: 5 },
      );
      decoder.push(bytes.subarray(0, at));
      decoder.push(bytes.subarray(at));
      decoder.finish();
      expect([nodes, decoder.lastZxid]).toEqual([values.map((data, n) => [`/${n}`, data, -1, STAT]), 9]);
    }
  });

  test("accepts a field above 128 MiB only with a higher limit", () => {
    const bytes = encoded([null]);
    bytes.writeInt32BE(2 ** 28, 30);
    expect(() => new SnapshotDecoder(NOWHERE).push(bytes)).toThrow("Unreasonable length");
    expect(() => new SnapshotDecoder(NOWHERE, { fieldBytesMax: 2 ** 28 }).push(bytes)).not.toThrow();
  });

  test("does not buffer an endless trailer", () => {
    expect(() => new SnapshotDecoder(NOWHERE).push(Buffer.concat([encoded([])], 5000))).toThrow(
      "follow the nodes",
    );
  });

  test.each([
    [1, JuteError],
    [3, NewerSnapshotError],
    [15, NewerSnapshotError],
    [16, JuteError],
  ])("classifies format %i", (version, error) => {
    expect(() => new SnapshotDecoder(NOWHERE).push(encoded([]).fill(version, 7, 8))).toThrow(error);
  });
});

test("Snappy blocks may be large and have long offsets, but must have their announced size", () => {
  const expand = (hex: string) => {
    const out = new JuteWriter();
    out.writeBuffer(Buffer.from(hex, "hex"));
    const blocks: Uint8Array[] = [];
    new SnappyDecoder().decode(Buffer.concat([new SnappyEncoder().finish(), out.bytes()]), (block) =>
      blocks.push(block),
    );
    return Buffer.concat(blocks).toString();
  };
  // The size, a literal "a", and copies of 64 bytes with an offset of four bytes.
  expect(expand(`8180040061${"ff01000000".repeat(1024)}`)).toBe("a".repeat(65_537));
  expect(() => expand("020061")).toThrow("broken snappy block");
});

test("a slow disk gets each slice unchanged", async () => {
  const base = new MemoryDisk();
  const { store, disk } = await open(
    {},
    gatedDisk(base, () => nextTurn().then(nextTurn).then(nextTurn)),
  );
  const values = [1, 2, 3].map((n) => Buffer.alloc(270_000, n));
  const { path } = await store.write(sourceOf(values));
  expect(encoded(values).equals(await disk.readFile(path))).toBe(true);
});

test.each(["", "gz", "snappy"] as const)(
  "an install with compression %j is readable, and removes an earlier draft",
  async (compression) => {
    const disk = newDisk();
    const files = await open({ compression, isLastZxidWritten: false }, disk);
    disk.put(`${DIR}/install.snapshot.2.tmp`, Buffer.of(1));
    await installSnapshot({
      ...files,
      source: sourceOf(),
      set: new SetAside(files, setName("dropped", 0)),
      drop: UNKNOWN_DROP,
    });
    const name = snapshotName(zx(5), compression);
    const path = `${DIR}/${name}`;
    expect(disk.paths()).toEqual([path]);
    const read = () =>
      readSnapshot({ name, zxid: zx(5), compression }, NOWHERE, {
        disk,
        directory: DIR,
        expandedBytesMax: encoded([]).length - LAST_ZXID_BYTES,
      });
    expect(await read()).toEqual({ lastZxid: undefined });
    const bytes = Buffer.from(disk.get(path)!);
    disk.put(path, bytes.subarray(0, -1));
    await expect(read()).rejects.toThrow(TruncatedSnapshotError);
    disk.put(path, Buffer.concat([bytes, Buffer.of(1, 1)]));
    await expect(read()).rejects.toThrow(JuteError);
    disk.put(path, bytes.fill(0, 0, 1));
    await expect(read()).rejects.not.toBeInstanceOf(TruncatedSnapshotError);
  },
);

test("no install begins if its marker has failed", async () => {
  const { store, disk } = await open();
  const marked = Promise.reject(new Error("no marker"));
  await hasSettled(marked);
  await expect(store.writeForInstall(sourceOf(), marked)).rejects.toThrow("no marker");
  expect(await disk.list(DIR)).toEqual([]);
});

test.each([
  ["dropped", ["snapshot.0", "snapshot.3"]],
  ["damaged", ["snapshot.0"]],
] as const)("a %s set keeps %j although there is no log", async (kind, names) => {
  const disk = newDisk();
  const files = await open({}, disk);
  for (const name of names) disk.put(`${DIR}/${name}`, Buffer.of(1));
  await installSnapshot({
    ...files,
    source: sourceOf(),
    set: new SetAside(files, setName(kind, 0)),
    drop: UNKNOWN_DROP,
  });
  expect(setsOn(disk)).toMatchObject([{ files: [...names, "unknown"] }]);
});
