import { type MoveProgress, moveSubtree } from "../../actions/move.ts";
import type { Client } from "../../client/index.ts";
import { CallRejectedError } from "../failure.ts";
import { LIMITS } from "../limits.ts";
import { type CopyProgress, EXAMPLES_MAX } from "../shared/api.ts";
import type { Work } from "../work.ts";
import { LISTABLE } from "./reads.ts";
import { withProgress } from "./with-progress.ts";
import { checkUnchanged, type Seen, tooLarge } from "./writes.ts";

interface CopyRequest extends Seen {
  readonly destination: string;
  readonly mode: "copy" | "move";
  readonly run: "preview" | "write";
  readonly acl?: readonly string[] | undefined;
  /** The text of the preview, if the visitor has confirmed it. */
  readonly widening?: string | undefined;
}

const NOT_STARTED: CopyProgress = {
  total: 0,
  ephemerals: 0,
  copied: 0,
  deleted: 0,
  kept: 0,
  examples: [],
  warnings: [],
};

/** Copies or moves a subtree to a new path. */
export async function* copyOrMove(
  client: Client,
  request: CopyRequest,
  work: Work = {},
): AsyncIterable<CopyProgress> {
  const { path, destination, mode, run } = request;
  await checkUnchanged(client, request, "version");
  yield* withProgress(
    NOT_STARTED,
    async (report, signal) => {
      let widening: string | undefined;
      const onProgress = ({ bytes, kept, ...counts }: MoveProgress): void => {
        if (counts.total > LIMITS.subtreeZnodesMax || bytes > LIMITS.subtreeBytesMax)
          throw tooLarge(path, `menagerie ${mode}`);
        report({ ...counts, kept: kept.length, examples: kept.slice(0, EXAMPLES_MAX), widening });
      };
      const options = {
        signal,
        onProgress,
        dryRun: run === "preview",
        keepsSource: mode === "copy",
        // The preview shows them.
        skipsEphemerals: true,
        width: LISTABLE,
        acl: request.acl,
        confirm(text: string | undefined): void {
          widening = text;
          if (run === "write" && text !== undefined && text !== request.widening)
            throw new CallRejectedError("CONFLICT", `${text}. Nothing was changed. Preview it again.`);
        },
      };
      onProgress(await moveSubtree(client, path, destination, options));
    },
    work,
  );
}
