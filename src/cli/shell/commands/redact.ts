import { parseAcl } from "../../../client/acl.ts";
import type { Client } from "../../../client/client.ts";
import { KeeperError } from "../../../client/errors.ts";
import { op, type WriteOp } from "../../../client/operations.ts";
import { markerOf, REDACTIONS_PATH } from "../../../core/access/redactions.ts";
import { CliError, CliExit } from "../../frame/cli-error.ts";
import { checkPath } from "../../frame/path-check.ts";
import type { ShellCommand } from "../command.ts";

/** The server checks who may write a marker. Without ADMIN, nobody can change this ACL to block the next redaction. */
const MARKER_ACL = parseAcl("world:anyone:crw");

/** `redact path`: permanently hides all earlier values of a znode from history, feed and undo, for all users. */
export const redact: ShellCommand = {
  argsMin: 1,
  async run({ args }, { client, out }) {
    const path = checkPath(args[0]!);
    await requireSupport(client);
    const exists = await writeMarker(client, path).catch((error) => {
      throw explained(error, path);
    });
    out(
      `The earlier values of ${path} are hidden permanently. Snapshots, logs and backups still contain them.`,
    );
    out(
      exists
        ? "Its present value stays readable. If that is the secret, overwrite or delete it and redact again."
        : `${path} does not exist now. Check that it is spelled as it was.`,
    );
    return { path, exists };
  },
};

/**
 * Other servers would store the marker and ignore it, and below a chroot it would be an ordinary znode. Only a server
 * that protects the markers rejects this delete before it looks for the znode.
 */
async function requireSupport(client: Client): Promise<void> {
  try {
    await client.delete(`${REDACTIONS_PATH}/probe`, { version: 0x7fff_ffff });
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error;
    if (error.code === "BADARGUMENTS") return;
    if (!["NONODE", "NOAUTH", "BADVERSION"].includes(error.code)) throw error;
  }
  throw new CliError(
    "Nothing was redacted. Connect without a chroot, to an ensemble whose servers all support redact",
  );
}

/** Returns whether the znode exists. */
async function writeMarker(client: Client, path: string): Promise<boolean> {
  await client.sync("/");
  const marker = markerOf(path);
  const ops: WriteOp[] = [];
  if ((await client.exists(REDACTIONS_PATH)) === null)
    ops.push(op.create(REDACTIONS_PATH, { acl: MARKER_ACL }));
  ops.push(
    (await client.exists(marker)) === null ? op.create(marker, { acl: MARKER_ACL }) : op.set(marker, ""),
  );
  const present = (await client.exists(path)) === null ? undefined : await client.get(path);
  // Writing the present value again gives it the marker's zxid, so it stays in the history after its next change.
  if (present !== undefined) ops.push(op.set(path, present.data, { version: present.stat.version }));
  await client.multi(ops);
  return present !== undefined;
}

function explained(error: unknown, path: string): unknown {
  if (!(error instanceof KeeperError)) return error;
  const failure = (advice: string) =>
    new CliError(`Nothing was redacted. ${advice}`, CliExit.failed, error.code);
  if (error.code === "NOAUTH") {
    return failure(
      `You need ADMIN on /, and READ, WRITE and ADMIN on ${path}, or ADMIN on its nearest ancestor if it is gone. The first redaction also needs CREATE on /zookeeper`,
    );
  }
  const isRace = ["BADVERSION", "NODEEXISTS", "NONODE"].includes(error.code);
  return isRace ? failure("Another client wrote at the same time. Run the command again") : error;
}
