import { readFile } from "node:fs/promises";
import { isDeepStrictEqual } from "node:util";
import { clearTimeout, performance, setTimeout } from "../../base/real-time.ts";
import { reasonWithoutPath, shownPath } from "../../base/shown-path.ts";
import { clockStepDetector } from "../tls/clock-step.ts";
import { pemText } from "../tls/stores/pem.ts";
import { hasUnfinishedBlock } from "../tls/stores/pem-markers.ts";
import { type ClientTls, openClientTls } from "./client-tls.ts";
import { SAME_PURPOSE, TLS_FILES, type TlsConnectionOptions } from "./dial-options.ts";
import { withNamedFiles } from "./named-files.ts";

/** How long a connection waits for new contents before it uses the last good ones. */
const WAIT_MS = 500;
/** After this time a read counts as failed, and the next connection starts another. */
const READ_MS_MAX = 30_000;

const SOURCES = new WeakMap<TlsConnectionOptions, TlsSource>();

/** The keys and certificates for a new connection. @throws Error that says which option cannot be used */
export function clientTlsOf(options: TlsConnectionOptions): Promise<ClientTls> {
  const source = SOURCES.getOrInsertComputed(options, () => new TlsSource(options));
  return source.current();
}

/** Reads a client's TLS files, or calls its function, for each connection, and keeps the last good contents. */
class TlsSource {
  readonly #options: TlsConnectionOptions;
  /** Opening a store is slow on purpose, so equal contents are opened once, even if that fails. */
  #latest:
    | {
        readonly contents: TlsConnectionOptions;
        readonly opened: Promise<ClientTls>;
        hasClockStepped(): boolean;
      }
    | undefined;
  #good: ClientTls | undefined;
  /** Connections that begin together share one read. */
  #read: { readonly result: Promise<ClientTls>; readonly beganMs: number } | undefined;
  #reported: string | undefined;

  constructor(options: TlsConnectionOptions) {
    this.#options = options;
  }

  async current(): Promise<ClientTls> {
    if (this.#read !== undefined && performance.now() - this.#read.beganMs > READ_MS_MAX) {
      this.#read = undefined;
      this.#report(`reading them has taken more than ${READ_MS_MAX / 1000} s`);
    }
    const result = this.#read?.result ?? this.#startRead();
    if (this.#good === undefined) return result;
    await new Promise<void>((resolve) => {
      const timeout = setTimeout(resolve, WAIT_MS);
      const done = (): void => {
        clearTimeout(timeout);
        resolve();
      };
      result.then(done, done);
    });
    return this.#good;
  }

  #startRead(): Promise<ClientTls> {
    const result = contentsOf(this.#options).then((contents) => this.#open(contents));
    const read = { result, beganMs: performance.now() };
    this.#read = read;
    const finish = (record: () => void): void => {
      // A read that was given up may have older contents than its successor.
      if (this.#read !== read) return;
      this.#read = undefined;
      record();
    };
    result.then(
      (tls) =>
        finish(() => {
          this.#good = tls;
          this.#reported = undefined;
        }),
      (error) => finish(() => this.#report(error instanceof Error ? error.message : String(error))),
    );
    return result;
  }

  #open(contents: TlsConnectionOptions): Promise<ClientTls> {
    if (this.#latest?.hasClockStepped() === false && isDeepStrictEqual(contents, this.#latest.contents))
      return this.#latest.opened;
    checkComplete(contents, this.#options, this.#good === undefined);
    if (this.#good !== undefined) checkRestrictions(contents, this.#good.options);
    const opened = withNamedFiles(contents)
      .then(openClientTls)
      .then((tls) => {
        if (tls.keyProblem && this.#good !== undefined && !this.#good.keyProblem)
          throw new Error(tls.keyProblem);
        return tls;
      });
    this.#latest = { contents, opened, hasClockStepped: clockStepDetector() };
    return this.#latest.opened;
  }

  /** Without good contents, the connection fails and names the problem. */
  #report(problem: string): void {
    if (this.#good === undefined || problem === this.#reported) return;
    this.#reported = problem;
    this.#warn(`the earlier TLS certificates stay in use, because the new ones cannot be used: ${problem}`);
  }

  #warn(message: string): void {
    if (this.#options.warn === undefined) process.emitWarning(message);
    else this.#options.warn(message);
  }
}

async function contentsOf({ load, warn: _, ...given }: TlsConnectionOptions): Promise<TlsConnectionOptions> {
  const options: TlsConnectionOptions = { ...given, ...(await load?.()) };
  const hasKey = (options.key ?? options.keyFile ?? options.cert) !== undefined;
  const files = hasKey ? options : { ...options, keyFile: options.certFile };
  const contents: Record<string, unknown> = { ...options };
  for (const name of TLS_FILES) {
    const file = files[`${name}File`];
    // The contents from `load` replace a given file, and commands pass the names of the files that they have read.
    if (file === undefined || SAME_PURPOSE[name].some((other) => options[other] !== undefined)) continue;
    const bytes = await readFile(file).catch((error: NodeJS.ErrnoException) => {
      if (shownPath(file) === file) throw error;
      // The system's error has the name in its message, its stack and its `path`.
      const message = `${name}File ${shownPath(file)} cannot be read: ${reasonWithoutPath(error)}`;
      throw Object.assign(new Error(message), { code: error.code });
    });
    // Without `ca`, Node.js would trust the system's CAs.
    if (bytes.length === 0) throw new Error(`${file} is empty`);
    contents[name] = bytes;
    contents[`${name}File`] = file;
  }
  return contents;
}

/** A source that has lost a field would make the client trust the system's CAs, or revoked certificates. */
function checkRestrictions(contents: TlsConnectionOptions, good: TlsConnectionOptions): void {
  if ((good.ca || good.trustStore) && !(contents.ca || contents.trustStore)) throw new Error("ca is missing");
  if (good.crl && !contents.crl) throw new Error("crl is missing");
}

/**
 * The reader skips a block without its END line, so it would accept a file that is still being written. Like a server, a
 * client starts with the intact part of a file, and of contents that the program has given itself.
 */
function checkComplete(contents: TlsConnectionOptions, given: TlsConnectionOptions, isFirst: boolean): void {
  for (const name of TLS_FILES.filter((each) => !isDeepStrictEqual(contents[each], given[each]))) {
    const file = contents[name] instanceof Uint8Array ? contents[`${name}File`] : undefined;
    if (isFirst && file !== undefined && name !== "crl") continue;
    for (const part of [contents[name] ?? []].flat()) {
      if (typeof part !== "string" && !(part instanceof Uint8Array)) continue;
      const text = pemText(Buffer.from(part));
      const isCut = text === undefined ? part.length === 0 : hasUnfinishedBlock(text);
      if (isCut) throw new Error(`${file ?? name} is incomplete`);
    }
  }
}
