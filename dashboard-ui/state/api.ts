import { effect, signal } from "@preact/signals";
import {
  type Envelope,
  type Failure,
  type Heartbeat,
  type Pieces,
  type Responses,
  STREAM_END,
  TOKEN_HEADER,
} from "../../src/dashboard/shared/api.ts";
import { remember, remembered } from "./storage.ts";

/**
 * The sign-in token of this tab. It is not a cookie, because a browser sends cookies to every port of a host, and with
 * requests that other sites cause.
 */
export const token = signal(remembered("sessionStorage", "token"));
effect(() => remember("sessionStorage", "token", token.value));

/** The cause of an operation's end, if the visitor has asked for it. */
export const STOPPED = "You have stopped the operation.";

/** What the back end is doing for a streamed call that has no piece to show yet. Only the calls of dialogs report it. */
export const progress = signal("");

/** A call that failed. */
export class CallError extends Error implements Failure {
  readonly code: string;

  constructor({ code, message }: Failure) {
    super(message);
    this.code = code;
  }
}

/** Any error as something to show. */
export function failureOf(error: unknown): Failure {
  return error instanceof CallError ? error : { code: "INPUT", message: (error as Error).message };
}

/** Makes a call of the back end, which may take any time unless it falls silent. Rejects with a {@link CallError}. */
export async function call<Name extends keyof Responses>(
  name: Name,
  body: object = {},
  abort?: AbortSignal,
): Promise<Responses[Name]> {
  const stopper = new AbortController();
  const stop = (): void => stopper.abort();
  let timer: number | undefined;
  const restartTimer = (): void => {
    clearTimeout(timer);
    timer = setTimeout(stop, name === "about" ? 8_000 : 30_000);
  };
  if (abort?.aborted) stop();
  abort?.addEventListener("abort", stop);
  restartTimer();
  try {
    let text = "";
    for await (const part of textOf(await post(name, body, stopper.signal))) {
      restartTimer();
      text += part;
    }
    return unwrap(text.trimStart());
  } finally {
    clearTimeout(timer);
    abort?.removeEventListener("abort", stop);
  }
}

/** Makes a call whose response is streamed. Leaving the loop cancels the work on the server. */
export async function* stream<Name extends keyof Pieces>(
  name: Name,
  body: object,
  abort?: AbortSignal,
): AsyncIterable<Pieces[Name]> {
  const response = await post(name, body, abort);
  // A call that is rejected before it begins has an ordinary response.
  if (!response.headers.get("content-type")?.includes("ndjson")) unwrap(await response.text().catch(offline));
  let rest = "";
  let reported = "";
  // Other streams run at the same time, and must not erase this one's progress.
  const report = (text: string): void => {
    if (text !== reported) progress.value = reported = text;
  };
  try {
    for await (const part of textOf(response)) {
      const lines = part.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop()!;
      for (const line of lines) {
        if (line === STREAM_END) return;
        const isHeartbeat = line.startsWith('{"progress":');
        report(isHeartbeat ? (JSON.parse(line) as Heartbeat).progress : "");
        if (!isHeartbeat) yield unwrap<Pieces[Name]>(line);
      }
    }
    offline();
  } finally {
    report("");
  }
}

/** Yields the body of a response as it arrives. Leaving the loop closes the connection. */
async function* textOf({ body }: Response): AsyncIterable<string> {
  const reader = (body ?? offline()).pipeThrough(new TextDecoderStream()).getReader();
  try {
    for (;;) {
      const { done, value } = await reader.read().catch(offline);
      if (done) return;
      yield value;
    }
  } finally {
    await reader.cancel().catch(() => undefined);
  }
}

/** Whether a failed call may have made its change. */
export function isUnanswered({ code }: Failure): boolean {
  return code === "OFFLINE" || code === "UNKNOWN";
}

/**
 * Runs a streamed change of many znodes. The back end says what a failed one has done, but cannot if the visitor stops
 * it, or if the connection or the sign-in ends. The error then has the text of `describe`.
 */
export async function runOperation<Name extends keyof Pieces>(
  name: Name,
  body: object,
  stop: AbortSignal,
  { onPiece, describe }: { onPiece(piece: Pieces[Name]): void; describe(): string },
): Promise<void> {
  let hasBegun = false;
  try {
    for await (const piece of stream(name, body, stop)) {
      hasBegun = true;
      onPiece(piece);
    }
  } catch (error) {
    const { code, message } = failureOf(error);
    if (code !== "OFFLINE" && !(code === "SIGNEDOUT" && hasBegun)) throw error;
    const cause = stop.aborted ? STOPPED : code === "OFFLINE" ? message : "Your sign-in has ended.";
    throw new CallError({ code: "INTERRUPTED", message: `${cause} ${describe()}` });
  }
}

/** The names of a znode's children, in the order of the shell's `ls`. */
export async function childrenOf(path: string): Promise<string[]> {
  const names: string[] = [];
  for await (const piece of stream("children", { path })) names.push(...piece);
  return names.sort();
}

async function post(name: string, body: object, abort: AbortSignal | undefined): Promise<Response> {
  // The URL is relative, so that a reverse proxy may put the dashboard below any path.
  const response = await fetch(`api/${name}`, {
    method: "POST",
    headers: { "content-type": "application/json", [TOKEN_HEADER]: token.peek() ?? "-" },
    body: JSON.stringify(body),
    signal: abort ?? null,
  }).catch(offline);
  // The back end explains its own limit in JSON.
  if (response.status !== 413 || response.headers.get("content-type")?.includes("json")) return response;
  const message = "A proxy has refused the request as too large. In nginx, raise client_max_body_size.";
  throw new CallError({ code: "BADREQUEST", message });
}

function unwrap<T>(text: string): T {
  // Anything else comes from a proxy that has lost the back end.
  if (!/^\{"(value"|error":\{)/.test(text)) offline();
  let envelope: Envelope<T>;
  try {
    envelope = JSON.parse(text);
  } catch {
    // A proxy may end a response that was cut off as if it were whole.
    offline();
  }
  if ("error" in envelope) throw new CallError(envelope.error);
  return envelope.value;
}

function offline(): never {
  throw new CallError({ code: "OFFLINE", message: "The dashboard server is unreachable." });
}
