import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ConnectionAdmission } from "../admission/connection-admission.ts";
import type { Encryption } from "../client-port/client-connection.ts";
import type { Rejection } from "./rejection.ts";

/** Receives the outcome of one handshake: exactly one call, never synchronously. */
export interface HandshakeObserver {
  /** The connection is encrypted. The peer's certificate, if it presented one, has passed every check. */
  succeeded(socket: TLSSocket, encryption: Encryption): void;
  /** The connection is closed. `reason` is one line for the log. */
  failed(reason: string, rejection: Rejection): void;
}

/** The observer of an accepted connection, with what only the listener knows. */
export interface AcceptObserver extends HandshakeObserver {
  /**
   * If present, the port is unified, and this receives the connections that do not begin with TLS. The socket is
   * paused, and its first bytes have been put back.
   */
  readonly plain?: ((socket: Socket) => void) | undefined;
  /** Called when the peer begins a handshake, before any work is spent on it. Returning a rejection aborts it. */
  readonly admit?: (() => Rejection | undefined) | undefined;
  /** Decides when the handshake starts. By default the acceptor has a queue of its own. */
  readonly admission?: ConnectionAdmission | undefined;
  /** Configured names that the peer may have; a wildcard certificate is checked by them. */
  readonly knownHosts?: readonly string[] | undefined;
  /** The last bytes to send to a peer whose certificate is rejected with `code`, or that does not speak TLS. */
  readonly closingBytes?: ((code: string) => Uint8Array) | undefined;
  /** The released name of {@link closingBytes}. It counts if that is absent. */
  readonly farewell?: ((code: string) => Uint8Array) | undefined;
}

/** Turns accepted sockets into encrypted connections. */
export interface TlsAcceptor {
  /**
   * Does the server's part of the handshake on a socket from which nothing has been read.
   * @returns a function that aborts an unfinished handshake without notifying the observer
   */
  accept(socket: Socket, observer: AcceptObserver): () => void;
  /** From now on, reloads the stores, password files and revocation lists when they change. */
  watchFiles(): void;
  /** Stops watching files and ends unfinished handshakes. Established connections stay. */
  close(): void;
}
