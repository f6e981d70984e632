import { JuteError } from "../protocol/jute-reader.ts";
import { NewerSnapshotError } from "../storage/snapshot/snapshot-decoder.ts";
import { BackupRejectedError, damaged } from "./backup-rejected-error.ts";

/** Converts an error in the content of a part into its rejection. Other errors stay as they are. */
export function decodingError(error: unknown, where: string): unknown {
  if (error instanceof NewerSnapshotError)
    return new BackupRejectedError("newer-format", `${where} needs a newer release: ${error.message}`);
  return error instanceof JuteError ? damaged("broken", where, error.message) : error;
}
