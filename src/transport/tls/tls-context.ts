import type { Clock, Log, Timer } from "../../base/ports.ts";
import { clockStepDetector } from "./clock-step.ts";
import { readTlsFiles, type TlsFiles, type TlsMaterial, tlsMaterialOf } from "./tls-material.ts";
import type { ReadTlsFile, TlsSettings } from "./tls-settings.ts";

/**
 * How often the files are compared with those in use. Comparing contents also works where file events do not: on
 * network file systems, and with the symbolic links that Kubernetes swaps.
 */
export const RELOAD_CHECK_MS = 1_000;

/** Where a context comes from. */
export interface TlsContextOptions {
  readonly settings: TlsSettings;
  /** The start of the keys in messages, such as `ssl.quorum.`. */
  readonly prefix: string;
  /** Set if the context accepts no connections. */
  readonly onlyDials?: boolean;
  readonly readFile: ReadTlsFile;
  readonly clock: Clock;
  readonly timer: Timer;
  readonly log: Log;
}

export type Reloaded = (previous: TlsMaterial) => Promise<void>;

/** The keys and CAs for new handshakes. It can follow changes of their files. */
export class TlsContext {
  readonly #options: TlsContextOptions;
  #current: TlsMaterial;
  #fingerprint: string;
  #hasClockStepped: () => boolean;
  #lastProblem: string | undefined;
  #cancelCheck: (() => void) | undefined;
  #isClosed = false;
  /** Whether the files with `#fingerprint` were rejected. */
  #isRejected = false;

  /** @throws Error that names the file or the key that cannot be used */
  static async load(options: TlsContextOptions): Promise<TlsContext> {
    const files = await readTlsFiles(options.settings, options.readFile);
    return new TlsContext(options, await contextOf(files, options), files.fingerprint);
  }

  private constructor(options: TlsContextOptions, current: TlsMaterial, fingerprint: string) {
    this.#options = options;
    this.#current = current;
    this.#fingerprint = fingerprint;
    this.#hasClockStepped = clockStepDetector(options.clock);
  }

  get current(): TlsMaterial {
    return this.#current;
  }

  /** Whether the files on the disk cannot be used, so that earlier ones are. */
  get isStale(): boolean {
    return this.#isRejected || this.#lastProblem !== undefined;
  }

  /** Reloads changed files until {@link close}. Files that cannot be used leave the current context in place. */
  watchFiles(reloaded?: Reloaded): void {
    if (this.#isClosed) return;
    this.#cancelCheck ??= this.#options.timer.after(RELOAD_CHECK_MS, async () => {
      await this.#reload(reloaded).catch((error: Error) => this.#report(error.message));
      this.#cancelCheck = undefined;
      this.watchFiles(reloaded);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelCheck?.();
  }

  async #reload(reloaded?: Reloaded): Promise<void> {
    const { settings, readFile, prefix, clock, log } = this.#options;
    const files = await readTlsFiles(settings, readFile);
    this.#lastProblem = undefined;
    if (files.fingerprint === this.#fingerprint && !this.#hasClockStepped()) return;
    this.#hasClockStepped = clockStepDetector(clock);
    this.#fingerprint = files.fingerprint;
    const previous = this.#current;
    this.#current = await contextOf(files, this.#options, previous).catch((error) => {
      this.#isRejected = true;
      throw error;
    });
    this.#isRejected = false;
    await reloaded?.(previous);
    log.info({}, `reloaded the files of ${prefix}*; new connections use them`);
  }

  #report(problem: string): void {
    const { prefix, log } = this.#options;
    if (problem !== this.#lastProblem && !this.#isClosed)
      log.warn({}, `cannot reload the files of ${prefix}*, the previous ones stay in use: ${problem}`);
    this.#lastProblem = problem;
  }
}

async function contextOf(
  files: TlsFiles,
  options: TlsContextOptions,
  previous?: TlsMaterial,
): Promise<TlsMaterial> {
  const { settings, prefix, clock, log, onlyDials } = options;
  const material = await tlsMaterialOf(files, settings, prefix, clock.now().wallMs, onlyDials);
  // At the start this is only a warning, because the server's other ports still work.
  if (material.keyProblem && previous !== undefined && !previous.keyProblem)
    throw new Error(material.keyProblem);
  for (const warning of material.warnings) log.warn({}, warning);
  return material;
}
