import { isExactZxid, type Zxid, zxidText } from "../../../protocol/zxid.ts";
import { BackupError, type BackupQuery } from "../../backups.ts";
import { ADMINISTRATOR, type AdminCommand, respond } from "../command.ts";

/** Writes a snapshot, and sends it unless the parameter `streaming` says otherwise. */
export const snapshot: AdminCommand = {
  aliases: ["snap"],
  method: "GET",
  needsServer: true,
  requires: ADMINISTRATOR,
  async run({ backups, caller, parameters }) {
    const taken = await backups.snapshot(caller);
    const headers = { last_zxid: zxidText(taken.zxid), snapshot_size: String(taken.bytes) };
    const isStreamed = (parameters.get("streaming") ?? "true").toLowerCase() === "true";
    return { fields: [], headers, ...(isStreamed && { file: taken }) };
  },
};

/** Replaces all data by the snapshot in the request's body. */
export const restore: AdminCommand = {
  aliases: ["rest"],
  method: "POST",
  needsServer: true,
  requires: ADMINISTRATOR,
  takesStream: true,
  async run({ backups, caller, stream, parameters }) {
    const { snapshotZxid, zxid, warnings } = await backups.restore(caller, stream, {
      keepsSessions: parameters.get("keep_sessions") === "true",
      allowsUnrelated: parameters.get("allow_unrelated") === "true",
    });
    const fields = { last_zxid: snapshotZxid, ...(warnings.length > 0 && { warnings }) };
    return { ...respond(fields), headers: { restore_zxid: zxidText(zxid) } };
  },
};

/** Sends what `menagerie backup` needs. Unlike `snapshot`, it writes no snapshot to the server's disk. */
export const backup: AdminCommand = {
  aliases: [],
  method: "GET",
  needsServer: true,
  requires: ADMINISTRATOR,
  async run({ backups, caller, parameters }) {
    const { checkpoint, chunks, restoreBytesMax } = await backups.read(caller, queryOf(parameters));
    const headers = {
      "Backup-Checkpoint": JSON.stringify(checkpoint),
      "Cache-Control": "no-store",
      "Restore-Returns-Rules": "true",
      ...(restoreBytesMax !== undefined && { "Restore-Max-Bytes": String(restoreBytesMax) }),
    };
    return { fields: [], headers, ...(chunks && { file: { read: () => chunks } }) };
  },
};

function queryOf(parameters: ReadonlyMap<string, string>): BackupQuery {
  const part = parameters.get("part") ?? "checkpoint";
  if (part === "checkpoint" || part === "snapshot") return { part };
  if (part !== "txns") throw new BackupError(400, "The parameter part must be checkpoint, snapshot or txns");
  const zxidOf = (name: string) => Number(parameters.get(name) || Number.NaN) as Zxid;
  const after = zxidOf("after");
  const through = zxidOf("through");
  if (isExactZxid(after) && isExactZxid(through) && after >= 0 && after <= through)
    return { part, after, through };
  throw new BackupError(400, "The parameters after and through must be zxids in rising order, such as 0x1a");
}
