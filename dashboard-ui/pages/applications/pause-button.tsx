import { signal } from "@preact/signals";
import type { QueueApplication } from "../../../src/applications/types.ts";
import { Dialog } from "../../components/dialog.tsx";
import { call } from "../../state/api.ts";
import { isSigningIn, mayWrite } from "../../state/visitor.ts";
import { isWritable } from "../dialogs/requested.tsx";

/** The change to confirm. It is kept outside the page, which is remounted after a sign-in. */
const requested = signal<{ readonly path: string; readonly action: "pause" | "resume" } | undefined>(
  undefined,
);

/** Closes the dialog, or forgets a change that is waiting for a sign-in. */
export function closePause(): void {
  requested.value = undefined;
}

addEventListener("hashchange", closePause);

/** Pauses or resumes a queue after a confirmation. A visitor who may not write yet is asked to sign in first. */
export function PauseButton({ queue: { path, paused, isPausable } }: { queue: QueueApplication }) {
  if (!isWritable.value || !isPausable) return null;
  const open = (): void => {
    requested.value = { path, action: paused === null ? "pause" : "resume" };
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
          onSubmit={() => call("pause", request).then(() => "close")}
          onClose={closePause}
        >
          <p>
            {request.action === "pause"
              ? "Running jobs finish, and producers can still add jobs. No WorkerQueue starts another one until the queue is resumed. Consumers of kazoo, a LockingQueue or Menagerie 0.10.0 ignore the pause."
              : "The workers start the waiting jobs at once."}
          </p>
        </Dialog>
      )}
    </>
  );
}
