import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import type { Failure } from "../../src/dashboard/shared/api.ts";
import { failureOf, isUnanswered, progress, STOPPED, token } from "../state/api.ts";
import { guardRoute } from "../state/route.ts";
import { reloadAll } from "../state/use-poll.ts";
import { isSigningIn } from "../state/visitor.ts";
import { Path } from "./links.tsx";
import { SignInEnded } from "./sign-in-ended.tsx";
import { Notice } from "./states.tsx";

interface DialogProps {
  title: string;
  path?: string;
  /** The label of the main button. Without one the dialog can only be closed. */
  action: string | undefined;
  isDangerous?: boolean;
  isDisabled?: boolean;
  isWide?: boolean;
  /** Whether closing would lose the visitor's work. By default it would once they have typed something. */
  hasDraft?: boolean;
  /** Whether `onSubmit` makes many writes. It is then stopped only after a question, and the dialog stays open. */
  isOperation?: boolean;
  /** The dialog shows what this throws. `stop` is aborted when the visitor stops the operation or closes the dialog. */
  onSubmit(stop: AbortSignal): Promise<"close" | "stay">;
  /** Called once, also if the page removes the dialog, so that its request cannot open it again. */
  onClose(): void;
  children: ComponentChildren;
}

const QUESTIONS = {
  operation: {
    text: "Stop the operation? The changes that it has made so far stay.",
    no: "Keep running",
    yes: "Stop",
  },
  draft: { text: "Discard what you have entered?", no: "Keep editing", yes: "Discard" },
} as const;

/** The rejections that a change meets if it has already been made. */
const REPEATED = ["BADVERSION", "NODEEXISTS", "NONODE"];

/** A modal form. The browser keeps the focus inside it, and gives it back. Leaving it asks first if work would be lost. */
export function Dialog(props: DialogProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const problem = useSignal("");
  const running = useSignal<AbortController | undefined>(undefined);
  const asked = useSignal<keyof typeof QUESTIONS | undefined>(undefined);
  const state = useRef({
    props,
    hasTyped: false,
    hasLostReply: false,
    isRefused: false,
    isClosing: false,
    isClosed: false,
  }).current;
  state.props = props;
  // Every other dialog opens before the sign-in, or after it.
  const isSignIn = useRef(isSigningIn.peek()).current;
  const atStake = (): keyof typeof QUESTIONS | undefined => {
    const { isOperation, action, hasDraft = state.hasTyped } = state.props;
    if (state.isClosing) return undefined;
    if (isOperation && running.value !== undefined) return "operation";
    return hasDraft && action !== undefined ? "draft" : undefined;
  };
  /** Returns whether there is a question. */
  const ask = (): boolean => (asked.value = atStake()) !== undefined;
  const close = (): void => {
    state.isClosing = true;
    dialog.current?.close();
  };
  const finish = (): void => {
    if (state.isClosed) return;
    state.isClosed = true;
    running.value?.abort();
    state.props.onClose();
  };
  useLayoutEffect(() => {
    dialog.current!.showModal();
    dialog.current!.querySelector<HTMLElement>("input, textarea")?.focus();
    const beforeUnload = (event: Event): void => void (atStake() && event.preventDefault());
    addEventListener("beforeunload", beforeUnload);
    const removeGuard = guardRoute(ask);
    return () => {
      removeEventListener("beforeunload", beforeUnload);
      removeGuard();
      finish();
    };
  }, []);
  // A new sign-in outdates a refusal.
  useEffect(() => {
    if (token.value !== null && state.isRefused) problem.value = "";
  }, [token.value]);
  const submit = async (event: Event): Promise<void> => {
    event.preventDefault();
    if (running.value !== undefined || props.action === undefined) return;
    const stopper = new AbortController();
    [running.value, problem.value, asked.value] = [stopper, "", undefined];
    try {
      if ((await props.onSubmit(stopper.signal)) === "close") close();
    } catch (error) {
      const failure = failureOf(error);
      problem.value = problemText(failure, state.hasLostReply);
      state.isRefused = failure.code === "SIGNEDOUT";
      state.hasLostReply ||= isUnanswered(failure);
    }
    [running.value, asked.value] = [undefined, undefined];
    reloadAll();
  };
  const answerYes = (): void => {
    if (asked.value === "draft") close();
    else running.value?.abort(new Error(STOPPED));
    asked.value = undefined;
  };
  return (
    <dialog
      ref={dialog}
      class={props.isWide ? "wide" : ""}
      aria-label={props.title}
      // The event of a cancelled file chooser bubbles up to here.
      onCancel={(event) => event.target === dialog.current && ask() && event.preventDefault()}
      // Browsers do not let a page cancel a second Escape in a row.
      onClose={() => (ask() ? dialog.current?.showModal() : finish())}
    >
      <form onSubmit={submit} onInput={({ target }) => (state.hasTyped ||= isTextField(target as Element))}>
        <div>
          <h2>{props.title}</h2>
          {props.path && (
            <p class="muted">
              <Path path={props.path} />
            </p>
          )}
        </div>
        {props.children}
        {progress.value && (
          <p class="hint" role="status">
            {progress.value}…
          </p>
        )}
        {problem.value && <Notice tone="bad">{problem.value}</Notice>}
        {!isSignIn && <SignInEnded />}
        {asked.value && (
          <Question {...QUESTIONS[asked.value]} onNo={() => (asked.value = undefined)} onYes={answerYes} />
        )}
        <div class="actions" hidden={asked.value !== undefined}>
          <button type="button" onClick={() => (atStake() === "operation" ? ask() : close())}>
            {props.action ? "Cancel" : "Close"}
          </button>
          {props.action && (
            <button
              type="submit"
              class={props.isDangerous ? "primary danger" : "primary"}
              disabled={props.isDisabled}
              aria-disabled={running.value !== undefined}
            >
              {props.action}
            </button>
          )}
        </div>
      </form>
    </dialog>
  );
}

/** Takes the focus, and gives it back when it is answered. */
function Question(props: { text: string; no: string; yes: string; onNo(): void; onYes(): void }) {
  const safeAnswer = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const previous = document.activeElement as HTMLElement | null;
    safeAnswer.current!.focus();
    // The dialog's own buttons are still hidden at that moment.
    return () => queueMicrotask(() => previous?.focus());
  }, []);
  return (
    <>
      <Notice tone="warn">{props.text}</Notice>
      <div class="actions">
        <button ref={safeAnswer} type="button" onClick={props.onNo}>
          {props.no}
        </button>
        <button type="button" class="primary danger" onClick={props.onYes}>
          {props.yes}
        </button>
      </div>
    </>
  );
}

/** Credentials are no draft, so fields that a browser can fill in do not count. */
function isTextField(element: Element): boolean {
  return element.matches("textarea, input[type=text][autocomplete=off]");
}

function problemText({ code, message }: Failure, hasLostReply: boolean): string {
  if (code === "OFFLINE") return `${message} Check what was done before you try again.`;
  return hasLostReply && REPEATED.includes(code)
    ? "Your earlier attempt, whose reply was lost, has probably made this change. Close this dialog, and check the znode."
    : message;
}
