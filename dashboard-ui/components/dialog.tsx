import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { failureOf } from "../state/api.ts";
import { reloadAll } from "../state/use-poll.ts";
import { Path } from "./links.tsx";
import { Notice } from "./states.tsx";

interface DialogProps {
  title: string;
  path?: string;
  /** The label of the main button. Without one the dialog can only be closed. */
  action: string | undefined;
  isDangerous?: boolean;
  isDisabled?: boolean;
  isWide?: boolean;
  /** The dialog shows what this throws. `closed` is aborted when the visitor closes the dialog. */
  onSubmit(closed: AbortSignal): Promise<"close" | "stay">;
  onClose(): void;
  children: ComponentChildren;
}

/** A modal form. The browser keeps the focus inside it, closes it on Escape, and gives the focus back. */
export function Dialog(props: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const closing = useMemo(() => new AbortController(), []);
  const problem = useSignal("");
  const isBusy = useSignal(false);
  useLayoutEffect(() => {
    dialog.current!.showModal();
    dialog.current!.querySelector<HTMLElement>("input, textarea")?.focus();
    return () => closing.abort();
  }, []);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (isBusy.value || props.action === undefined) return;
    [isBusy.value, problem.value] = [true, ""];
    try {
      if ((await props.onSubmit(closing.signal)) === "close") dialog.current?.close();
    } catch (error) {
      const { code, message } = failureOf(error);
      problem.value = code === "OFFLINE" ? `${message} Check what was done before you try again.` : message;
    }
    isBusy.value = false;
    reloadAll();
  };
  return (
    <dialog ref={dialog} class={props.isWide ? "wide" : ""} aria-label={props.title} onClose={props.onClose}>
      <form onSubmit={submit}>
        <div>
          <h2>{props.title}</h2>
          {props.path && (
            <p class="muted">
              <Path path={props.path} />
            </p>
          )}
        </div>
        {props.children}
        {problem.value && <Notice tone="bad">{problem.value}</Notice>}
        <div class="actions">
          <button type="button" onClick={() => dialog.current!.close()}>
            {props.action ? "Cancel" : "Close"}
          </button>
          {props.action && (
            <button
              type="submit"
              class={props.isDangerous ? "primary danger" : "primary"}
              disabled={props.isDisabled}
              aria-disabled={isBusy.value}
            >
              {props.action}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}
