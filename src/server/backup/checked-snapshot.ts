import type { Checkpoint } from "../../backup/checkpoint.ts";
import { FIELD_BYTES_MAX } from "../../backup/snapshot-stream.ts";
import { DigestSum, nodeDigest } from "../../core/tree/digest.ts";
import { SnapshotDecoder } from "../../storage/snapshot/snapshot-decoder.ts";
import type { SnapshotSink, SnapshotSource } from "../../storage/snapshot/snapshot-port.ts";

/** Decodes a snapshot as it is written, and throws before its end if it lacks the tree's znodes or digest. */
export function checkedSnapshot(
  source: SnapshotSource,
  expected: Pick<Checkpoint, "znodes">,
): SnapshotSource {
  const sum = new DigestSum();
  let znodes = 0;
  const sink: SnapshotSink = {
    session() {},
    acl() {},
    digest() {},
    node(path, data, _aclId, stat) {
      znodes++;
      sum.add(nodeDigest(path, data, stat));
    },
  };
  const decoder = new SnapshotDecoder(sink, { isBare: true, fieldBytesMax: FIELD_BYTES_MAX });
  return {
    zxid: source.zxid,
    digest: () => source.digest(),
    lastProcessedZxid: () => source.lastProcessedZxid(),
    writeNext(out, bytesMax) {
      const start = out.length;
      const isDone = source.writeNext(out, bytesMax);
      decoder.take(out.bytes().subarray(start));
      const digest = source.digest()?.treeDigest;
      if (isDone && (znodes !== expected.znodes || (digest !== undefined && !sum.equals(digest))))
        throw new Error("the snapshot differs from the tree");
      return isDone;
    },
  };
}
