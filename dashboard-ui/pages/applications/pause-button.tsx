import { signal } from "@preact/signals";
import type { QueueApplication, QueuePause } from "../../../src/applications/types.ts";
import { pauseText } from "../../../src/applications/wording.ts";
import { Dialog } from "../../components/dialog.tsx";
import { Text } from "../../components/links.tsx";
import { CallError, call } from "../../state/api.ts";
import { isSigningIn, mayWrite } from "../../state/visitor.ts";
import { isWritable } from "../dialogs/requested.tsx";

interface PauseRequest {
  readonly path: string;
  readonly action: "pause" | "resume";
  /** The pause that the dialog shows. A resume ends no other. */
  readonly shown?: QueuePause;
}

/** The change to confirm. It is kept outside the page, which is remounted after a sign-in. */
const requested = signal<PauseRequest | undefined>(undefined);

async function submit(request: PauseRequest): Promise<"close"> {
  const { paused } = await call("pause", { ...request });
  if (request.action === "pause" || paused === null) return "close";
  if (requested.value === request) requested.value = { ...request, shown: paused };
  throw new CallError({
    code: "CONFLICT",
    message: "The queue has been paused again since. Resume it only if this pause should end too.",
  });
}

/** Closes the dialog, or forgets a change that is waiting for a sign-in. */
export function closePause(): void {
  requested.value = undefined;
}

addEventListener("hashchange", closePause);

/** Pauses or resumes a queue after a confirmation. A visitor who may not write yet is asked to sign in first. */
export function PauseButton({ queue: { path, paused, isPausable } }: { queue: QueueApplication }) {
  if (!isWritable.value || !isPausable) return null;
  const open = (): void => {
    requested.value = paused === null ? { path, action: "pause" } : { path, action: "resume", shown: paused };
    if (!mayWrite.value) isSigningIn.value = true;
  };
  const request = requested.value;
  const verb = request?.action === "pause" ? "Pause" : "Resume";
  return (
    <>
      <button type="button" onClick={open}>
        {paused === null ? "Pause" : "Resume"}
      </button>
      {request?.path === path && mayWrite.value && (
        <Dialog
          title={`${verb} this queue?`}
          path={path}
          action={verb}
          onSubmit={() => submit(request)}
          onClose={closePause}
        >
          {request.shown && (
            <p>
              <Text>{`Paused ${pauseText(request.shown, Date.now())}.`}</Text>
            </p>
          )}
          <p>
            {request.action === "pause"
              ? "Running jobs finish, and producers can still add jobs. No WorkerQueue starts another one until the queue is resumed. Consumers of kazoo or a LockingQueue ignore the pause."
              : "The workers start the waiting jobs at once."}
          </p>
        </Dialog>
      )}
    </>
  );
}
