import type {
  NetLink,
  NetLinkHandler,
  NetListener,
  Network,
  PeerDialOptions,
  Timer,
} from "../../../base/ports.ts";
import { HeldLink, LinkEndedError } from "./held-link.ts";
import type { RejectionLog } from "./rejection-log.ts";

/** The handshakes of one kind of link. Each rejects with an Error whose message is one line for the log. */
export interface GuardedNetworkOptions {
  readonly network: Network;
  readonly timer: Timer;
  readonly rejections: RejectionLog;
  /** How long a handshake may take. */
  readonly timeoutMs: number;
  /** Runs on an accepted link. */
  admit(held: HeldLink): Promise<void>;
  /** Runs on a link that was dialed to `host`. */
  introduce(held: HeldLink, host: string): Promise<void>;
}

type Serve = (link: NetLink) => NetLinkHandler;
/** Aborts an unfinished handshake. With a reason, that counts as its failure; without one, nothing is reported. */
type Cancel = (reason?: string) => void;

/**
 * The limit for unfinished handshakes on one port. The oldest is closed to make room for a new one, so that idle
 * connections cannot lock a server out.
 */
const HANDSHAKES_MAX = 256;

/**
 * Wraps a network between servers, so that its users see a link only after a *handshake* on it has succeeded, such as a
 * SASL login or the check of the peer's identity. `QuorumSecurity` provides the handshakes. The wrapped network may use
 * TCP, TLS or memory.
 */
export class GuardedNetwork implements Network {
  readonly #options: GuardedNetworkOptions;

  constructor(options: GuardedNetworkOptions) {
    this.#options = options;
  }

  async listen(at: Parameters<Network["listen"]>[0], accepted: Serve): Promise<NetListener> {
    const unfinished = new Set<Cancel>();
    const listener = await this.#options.network.listen(at, (link) =>
      this.#accept(link, accepted, unfinished),
    );
    return {
      ...listener,
      close() {
        for (const cancel of unfinished) cancel();
        return listener.close();
      },
    };
  }

  dial(options: PeerDialOptions, opened: Serve, failed: (reason: string) => void): () => void {
    const { network, introduce } = this.#options;
    let cancel: Cancel | undefined;
    const connected: Serve = (link) => {
      const held = new HeldLink(link);
      cancel = this.#supervise(held, introduce(held, options.to.host), (error) => {
        if (error === undefined) held.release(opened(link));
        else failed(`${link.remote}: ${error.message}`);
      });
      return held;
    };
    const giveUp = network.dial(options, connected, failed);
    return () => (cancel ?? giveUp)();
  }

  #accept(link: NetLink, accepted: Serve, unfinished: Set<Cancel>): NetLinkHandler {
    const { admit, rejections } = this.#options;
    const [oldest] = unfinished;
    if (unfinished.size >= HANDSHAKES_MAX)
      oldest?.(`${HANDSHAKES_MAX} newer connections are waiting to be admitted`);
    const held = new HeldLink(link);
    const cancel = this.#supervise(held, admit(held), (error) => {
      unfinished.delete(cancel);
      if (error === undefined) held.release(accepted(link));
      // Port probes and abandoned dials close by themselves. They are not rejections.
      else if (!(error instanceof LinkEndedError)) rejections.rejected(link.remote, error.message);
    });
    unfinished.add(cancel);
    return held;
  }

  /** Calls `done` at most once. The timeout does not wait for `handshake`, which may be stuck at a KDC or in DNS. */
  #supervise(held: HeldLink, handshake: Promise<void>, done: (error?: Error) => void): Cancel {
    const { timer, timeoutMs } = this.#options;
    let hasEnded = false;
    const finish = (action: () => void): void => {
      if (hasEnded) return;
      hasEnded = true;
      stopTimer();
      action();
    };
    const cancel: Cancel = (reason) =>
      finish(() => {
        held.abort(reason ?? "the handshake was given up");
        if (reason !== undefined) done(new Error(reason));
      });
    const fail = (error: Error): void =>
      finish(() => {
        held.link.close();
        done(error);
      });
    const stopTimer = timer.after(timeoutMs, () =>
      cancel(`authentication did not finish within ${timeoutMs} ms`),
    );
    handshake.then(() => finish(done), fail);
    return cancel;
  }
}
