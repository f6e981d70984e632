import { queueMicrotask } from "../base/real-time.ts";
import type { ClientMachine } from "./machine/client-machine.ts";
import type { Session } from "./types.ts";

/** Exposes the client's session to the application, and notifies the listeners of each new one. */
export class SessionNotifier {
  readonly #machine: ClientMachine;
  readonly #listeners = new Set<(session: Session) => void>();
  #shown: { readonly own: Session; readonly copy: Session } | undefined;

  constructor(machine: ClientMachine) {
    this.#machine = machine;
  }

  get current(): Session | undefined {
    const own = this.#machine.session;
    if (own === undefined) return undefined;
    // Return a copy, because the application may transfer the password's buffer to a thread that resumes the session.
    if (this.#shown?.own !== own)
      this.#shown = { own, copy: { ...own, password: new Uint8Array(own.password) } };
    return this.#shown.copy;
  }

  on(listener: (session: Session) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Notifies the listeners asynchronously, in registration order. */
  changed(): void {
    const session = this.current;
    if (session === undefined) return;
    for (const listener of [...this.#listeners]) queueMicrotask(() => listener(session));
  }
}
