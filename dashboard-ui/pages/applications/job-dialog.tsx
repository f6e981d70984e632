import { signal, useSignal } from "@preact/signals";
import type { JobRow } from "../../../src/applications/types.ts";
import { Field } from "../../components/controls.tsx";
import { Dialog } from "../../components/dialog.tsx";
import { Facts } from "../../components/layout.tsx";
import { Text } from "../../components/links.tsx";
import { call } from "../../state/api.ts";
import { isSigningIn, mayWrite } from "../../state/visitor.ts";
import { Lines } from "./lines.tsx";

/** With a key it reschedules the job, and otherwise it cancels it. */
export interface JobRequest {
  readonly queue: string;
  readonly job: JobRow;
  readonly key?: string;
}

/** The change to confirm. It is kept outside the page, which is remounted after a sign-in. */
export const changing = signal<JobRequest | undefined>(undefined);

/** Closes the dialog, or forgets a change that is waiting for a sign-in. */
export function closeJobChange(): void {
  changing.value = undefined;
}

addEventListener("hashchange", closeJobChange);

/** Opens the dialog. A visitor who may not write yet is asked to sign in first. */
export function requestChange(request: JobRequest): void {
  changing.value = request;
  if (!mayWrite.value) isSigningIn.value = true;
}

export function JobDialog({ request, onDone }: { request: JobRequest; onDone(text: string): void }) {
  const { queue: path, job, key } = request;
  const delay = useSignal("");
  const submit = async () => {
    if (key === undefined) {
      await call("cancelJob", { path, id: job.id });
      onDone(`Cancelled ${job.id}.`);
    } else {
      const { id } = await call("rescheduleJob", { path, id: job.id, key, delay: delay.value.trim() });
      onDone(`Rescheduled the job. Its new id is ${id}.`);
    }
    return "close" as const;
  };
  return (
    <Dialog
      title={key === undefined ? "Cancel this job?" : "Reschedule this job?"}
      path={path}
      action={key === undefined ? "Remove job" : "Reschedule"}
      isDangerous={key === undefined}
      isDisabled={key !== undefined && delay.value.trim() === ""}
      onSubmit={submit}
      onClose={closeJobChange}
    >
      <Facts facts={{ Id: <Text>{job.id}</Text>, Data: job.data ? <Lines>{job.data}</Lines> : null }} />
      {key !== undefined && <Field label="Delay from now" placeholder="0, 30s, 5m or 2h" text={delay} />}
      <p>
        {key === undefined
          ? "It is deleted with its data, and will not run."
          : "It keeps its data and priority. It gets a new id, and its attempts start again."}
      </p>
    </Dialog>
  );
}
