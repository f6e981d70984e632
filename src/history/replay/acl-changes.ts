import type { AclChange } from "../../core/access/historical-acls.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Zxid } from "../../protocol/zxid.ts";
import { ACL_KEY } from "../index/keys.ts";
import type { Segment } from "../index/log-index.ts";
import { txnIn } from "../index/read-records.ts";
import type { Archive } from "./archive.ts";

/** Yields the setACL txns above `after` up to the present. It continues after a gap in the log. */
export async function* aclChangesAfter(archive: Archive, after: Zxid): AsyncGenerator<AclChange> {
  const segments: Segment[] = [];
  for await (const segment of archive.segmentsFrom(after)) segments.push(segment);
  for await (const records of archive.records({ segments, end: archive.present }, after, [ACL_KEY])) {
    for (const record of records) {
      const { body } = txnIn(record);
      if (body.type === OpCode.setACL && body.path !== null)
        yield { path: body.path, zxid: record.zxid, acl: body.acl, version: body.version };
    }
  }
}
