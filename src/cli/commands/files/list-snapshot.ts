import { dataJson } from "../../../actions/znode-values.ts";
import { OPEN_ACL_ID } from "../../../core/tree/acl-cache.ts";
import type { StatPersisted } from "../../../protocol/records/data.ts";
import { zxidText } from "../../../protocol/zxid.ts";
import { snapshotFileAt } from "../../../tools/toolkits/data-files.ts";
import { EntryFilter } from "../../../tools/toolkits/entry-filter.ts";
import { readSnapshotFile } from "../../../tools/toolkits/snapshot-file.ts";
import { ToolkitError } from "../../../tools/toolkits/toolkit.ts";
import type { Output } from "../../print/output.ts";
import { aclTexts, entryLine, isoTime, type ListingFields, type ListingOptions } from "./entry-line.ts";

/** The options of `menagerie snapshot`. */
export interface SnapshotListingOptions extends ListingOptions {
  readonly data?: true;
  readonly sessions?: true;
}

/** `menagerie snapshot`: prints one line for each znode or session as it is read, so the tree is never in memory. */
export async function listSnapshot(
  place: string,
  options: SnapshotListingOptions,
  { out, err }: Output,
): Promise<number> {
  const filter = new EntryFilter(options, Date.now());
  filter.printTimes(err);
  const acls = new Map<number, string[] | undefined>([[OPEN_ACL_ID, ["world:anyone:cdrwa"]]]);
  const damage = await readSnapshotFile(snapshotFileAt(place), {
    session(id, timeoutMs) {
      if (options.sessions && filter.hasSession(id))
        out(entryLine({ session: String(id) }, { timeoutMs }, options));
    },
    acl: (id, acl) => acls.set(id, aclTexts(acl)),
    node(path, data, aclId, stat) {
      if (options.sessions || !filter.hasPath([path]) || !filter.hasSession(stat.ephemeralOwner)) return;
      if (!filter.hasPoint({ zxid: stat.mzxid, timeMs: stat.mtime })) return;
      const details = {
        dataLength: data?.length ?? 0,
        version: stat.version,
        ephemeralOwner:
          options.json || !stat.ephemeralOwner.isZero() ? String(stat.ephemeralOwner) : undefined,
        acl: acls.get(aclId),
        ...(options.json && restOfStat(stat)),
        ...((options.json || options.data) && dataJson(data)),
      };
      out(
        entryLine(
          { mtime: isoTime(stat.mtime), mzxid: zxidText(stat.mzxid), path: path || "/" },
          details,
          options,
        ),
      );
    },
  });
  if (damage !== undefined) throw new ToolkitError(`${damage}. What was printed may be incomplete or wrong.`);
  filter.warnOfUnmatchedPath(err);
  return 0;
}

function restOfStat({ ctime, czxid, pzxid, cversion, aversion }: StatPersisted): ListingFields {
  return { ctime: isoTime(ctime), czxid: zxidText(czxid), pzxid: zxidText(pzxid), cversion, aversion };
}
