import type { ComponentChildren } from "preact";
import type { Failure } from "../../src/dashboard/shared/api.ts";
import { connectionFlags } from "../state/health.ts";
import type { Polled } from "../state/use-poll.ts";
import { about, isSigningIn } from "../state/visitor.ts";
import { splitCommands } from "../values/commands.ts";
import { visibleStart } from "../values/visible.ts";
import { Icon, type IconName } from "./icon.tsx";

/** Messages that the command line shares put commands between backticks. Each is shown with its server. */
export function withCommands(message: string): ComponentChildren {
  return splitCommands(visibleStart(message, 1000), connectionFlags.value).map((part, at) =>
    at % 2 === 0 ? part : <code key={at}>{part}</code>,
  );
}

/** A coloured message. */
export function Notice({ tone, children }: { tone: "good" | "info" | "warn" | "bad"; children: string }) {
  return (
    <p class={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <Icon name={tone} />
      <span>{withCommands(children)}</span>
    </p>
  );
}

/** The placeholder for an empty view, with the reason. */
export function Empty(props: { icon: IconName; title: string; text?: string; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <Icon name={props.icon} />
      <strong>{props.title}</strong>
      {props.text && <p class="muted">{withCommands(props.text)}</p>}
      {props.children}
    </div>
  );
}

/** The placeholder while something is loading. */
export function Loading() {
  return (
    <div class="skeleton" role="status" aria-label="Loading">
      <i />
      <i />
      <i />
      <i />
    </div>
  );
}

/** The failures after which the visitor may no longer see what was loaded before. */
export const FORBIDDEN = ["NOAUTH", "AUTHFAILED", "NOTADMITTED"];

/** The placeholder for something that could not be loaded. */
export function Broken({ failure: { code, message } }: { failure: Failure }) {
  if (code === "NONODE")
    return <Empty icon="search" title="Znode not found" text="It will appear here if it is created." />;
  if (!FORBIDDEN.includes(code)) return <Empty icon="warn" title="Not available" text={message} />;
  const operator = about.value?.operator;
  return (
    <Empty icon="lock" title="Permission denied" text={message}>
      {operator === null && code !== "NOTADMITTED" && (
        <button type="button" onClick={() => (isSigningIn.value = true)}>
          Sign in to read
        </button>
      )}
      {operator && !operator.isVerified && !operator.isAnonymous && (
        <p class="muted">
          Nothing has confirmed your password, so it may be wrong. Sign out, and try it again.
        </p>
      )}
    </Empty>
  );
}

/** Shows a polled value. During an outage the last value stays, marked as old. */
export function Loaded<T>({
  polled: { value, failure },
  children,
}: {
  polled: Polled<T>;
  children: (value: T) => ComponentChildren;
}) {
  const isOutage = ["OFFLINE", "UNAVAILABLE", "BUSY"].includes(failure?.code ?? "");
  if (failure && (value === undefined || !isOutage))
    return (
      <div class="card">
        <Broken failure={failure} />
      </div>
    );
  if (value === undefined)
    return (
      <div class="card">
        <Loading />
      </div>
    );
  return (
    <>
      {failure && failure.code !== "OFFLINE" && (
        <Notice tone="warn">{`This may be out of date. ${failure.message}`}</Notice>
      )}
      {children(value)}
    </>
  );
}
