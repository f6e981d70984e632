import type { Log, NetLink, NetLinkHandler, NetListener, Network, Timer } from "../../base/ports.ts";

/** Where to listen; host null is every address of this machine. */
export interface BindAddress {
  readonly host: string | null;
  readonly port: number;
}

export interface PortListenerOptions {
  readonly network: Network;
  readonly timer: Timer;
  readonly log: Log;
  /** The name of the port in log messages. */
  readonly what: string;
  /** A failure to bind is logged only after this many tries, because the previous leader may still hold the port. */
  readonly quietTries: number;
  /** `quorumListenOnAllIPs`: the hosts of the addresses are ignored. */
  readonly listensOnAllAddresses?: boolean;
  accepted(link: NetLink): NetLinkHandler;
  /**
   * `tcpKeepAlive`, for accepted links. The peer that dials may be an Apache server, which sends no keep-alive probes
   * by default. A firewall could then forget the idle link.
   */
  readonly hasTcpKeepAlive?: boolean;
  /** If absent, binding is retried forever. */
  readonly giveUp?: GiveUp | undefined;
}

export interface GiveUp {
  /** How often binding must have failed on every address. */
  readonly tries: number;
  failed(error: Error): void;
}

/** The pause between two tries to bind an address. */
const RETRY_MS = 1_000;

/**
 * One port of a member, on all of its configured addresses. An address that cannot be bound is logged and does not
 * block the others. It is retried every second, because its network interface may come up later.
 */
export class PortListener {
  readonly #options: PortListenerOptions;
  #binds: readonly Bind[] = [];
  /** Resolves when the removed listeners are closed. New ones wait for it, since they may need the same address. */
  #released: Promise<unknown> = Promise.resolve();
  /** Resolves the pending call of {@link listen}. */
  #decided: () => void = () => {};

  constructor(options: PortListenerOptions) {
    this.#options = options;
  }

  /** The bound ports. */
  get ports(): number[] {
    return this.#binds.flatMap(({ listener }) => (listener === undefined ? [] : [listener.port]));
  }

  /**
   * Listens on exactly these addresses from now on. Accepted links stay open. Resolves when every address has been
   * tried and one is bound, or after {@link GiveUp.failed}.
   */
  async listen(configured: readonly BindAddress[]): Promise<void> {
    const addresses = this.#options.listensOnAllAddresses
      ? [...new Set(configured.map(({ port }) => port))].map((port) => ({ host: null, port }))
      : configured;
    const before = this.#binds;
    this.#binds = addresses.map(
      (address) => before.find((bind) => isSame(bind.address, address)) ?? new Bind(address),
    );
    this.#decided();
    const decided = new Promise<void>((resolve) => {
      this.#decided = resolve;
    });
    const unwanted = before.filter((bind) => !this.#binds.includes(bind));
    this.#released = Promise.all([this.#released, ...unwanted.map((bind) => bind.release())]);
    for (const bind of this.#binds) {
      if (!before.includes(bind)) bind.working = this.#released.then(() => this.#tryToBind(bind));
    }
    this.#decide();
    await decided;
  }

  /** Resolves when nothing is open any more. */
  async close(): Promise<void> {
    await this.listen([]);
    await this.#released;
  }

  async #tryToBind(bind: Bind): Promise<void> {
    if (bind.isReleased) return;
    const { network, timer, accepted, hasTcpKeepAlive = false } = this.#options;
    try {
      const listener = await network.listen({ ...bind.address, hasTcpKeepAlive }, accepted);
      if (bind.isReleased) return await listener.close();
      bind.listener = listener;
      this.#reportBound(bind);
    } catch (error) {
      if (bind.isReleased) return;
      bind.failures++;
      bind.error = error as Error;
      this.#reportUnbound(bind);
      bind.cancelRetry = timer.after(RETRY_MS, () => {
        bind.working = this.#tryToBind(bind);
      });
    }
    this.#decide();
  }

  /** Resolves {@link listen} if its outcome is known. */
  #decide(): void {
    const { giveUp } = this.#options;
    const binds = this.#binds;
    if (binds.some(({ listener, failures }) => listener === undefined && failures === 0)) return;
    if (binds.length === 0 || binds.some(({ listener }) => listener !== undefined)) {
      this.#decided();
    } else if (giveUp !== undefined && binds.every(({ failures }) => failures >= giveUp.tries)) {
      this.#binds = [];
      for (const bind of binds) void bind.release();
      giveUp.failed(binds[0]!.error!);
      this.#decided();
    }
  }

  #reportUnbound({ address, failures, error }: Bind): void {
    const { log, what, quietTries } = this.#options;
    if (failures !== quietTries) return;
    log.error({ ...address }, `the ${what} cannot be opened, trying again every second: ${error!.message}`);
  }

  #reportBound({ address, failures, listener }: Bind): void {
    const { log, what, quietTries } = this.#options;
    for (const why of listener?.unbound ?? []) {
      log.warn({ ...address }, `the ${what} is not open at every address of ${address.host}: ${why}`);
    }
    if (failures >= quietTries) log.info({ ...address }, `the ${what} is open after all`);
  }
}

/** The state of one address to listen on. */
class Bind {
  readonly address: BindAddress;
  listener: NetListener | undefined;
  failures = 0;
  /** Why the last try failed. */
  error: Error | undefined;
  /** The try in progress. */
  working: Promise<void> | undefined;
  cancelRetry: () => void = () => {};
  isReleased = false;

  constructor(address: BindAddress) {
    this.address = address;
  }

  /** Resolves when nothing is open here any more. */
  async release(): Promise<void> {
    this.isReleased = true;
    this.cancelRetry();
    await this.working;
    await this.listener?.close();
  }
}

function isSame(a: BindAddress, b: BindAddress): boolean {
  return a.host === b.host && a.port === b.port;
}
