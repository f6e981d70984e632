import { int, int64, long, record, ustring, type ValueOf, zxid } from "../record.ts";

/** The records of Apache's jute module `org.apache.zookeeper.data`. */

const COMMON_SCHEMES = ["world", "ip", "digest", "sasl", "x509"];
const COMMON_IDS = ["anyone"];

/** An identity: an authentication scheme and an id within that scheme. */
export const Id = record(
  "Id",
  { scheme: ustring, id: ustring },
  {
    read: (reader) => ({
      scheme: reader.readCommonString(COMMON_SCHEMES),
      id: reader.readCommonString(COMMON_IDS),
    }),
    write(writer, { scheme, id }) {
      writer.writeString(scheme);
      writer.writeString(id);
    },
  },
);
export type Id = ValueOf<typeof Id>;

/** One entry of an ACL: the permission bits (see `Perms`) and the identity that they are granted to. */
export const ACL = record(
  "ACL",
  { perms: int, id: Id },
  {
    read: (reader) => ({ perms: reader.readInt(), id: Id.read(reader) }),
    write(writer, { perms, id }) {
      writer.writeInt(perms);
      Id.write(writer, id);
    },
  },
);
export type ACL = ValueOf<typeof ACL>;

/**
 * A znode's metadata as clients see it (68 bytes on the wire).
 * - `czxid`, `mzxid`, `pzxid`: the zxids of its creation, its last data change, and the last change to its children.
 * - `ctime`, `mtime`: the times of its creation and last data change, in Unix milliseconds.
 * - `version`, `cversion`, `aversion`: the number of changes to its data, its children (creates and deletes) and its
 *   ACL.
 * - `ephemeralOwner`: the owning session of an ephemeral znode. It is 0 for all others, including containers and TTL
 *   znodes.
 * - `dataLength`: the size of its data in bytes.
 */
export const Stat = record("Stat", {
  czxid: zxid,
  mzxid: zxid,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: int64,
  dataLength: int,
  numChildren: int,
  pzxid: zxid,
});
export type Stat = ValueOf<typeof Stat>;

/** A znode's metadata in snapshots (60 bytes). Here cversion counts only creates. Note that pzxid follows the owner. */
export const StatPersisted = record("StatPersisted", {
  czxid: zxid,
  mzxid: zxid,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: int64,
  pzxid: zxid,
});
export type StatPersisted = ValueOf<typeof StatPersisted>;

/** Element of a whoAmI reply. */
export const ClientInfo = record("ClientInfo", { authScheme: ustring, user: ustring });
export type ClientInfo = ValueOf<typeof ClientInfo>;
