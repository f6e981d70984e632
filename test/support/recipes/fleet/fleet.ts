import { onTestFinished } from "vitest";
import { type Client, connect, connectLazily } from "../../../../src/client/index.ts";
import { type FaultProxy, startFaultProxy } from "../../../../src/testing/index.ts";
import { until } from "../../until.ts";

/** A client behind a proxy of its own. */
export interface Machine {
  readonly zk: Client;
  readonly proxy: FaultProxy;
  /** Cuts the client off until `proxy.heal()`. Its session stays. */
  disconnect(): Promise<void>;
  /** Ends its session in a way that works on Apache too. */
  expire(): Promise<void>;
}

const OPTIONS = {
  sessionTimeoutMs: 60_000,
  backoff: { initialMs: 5, maxMs: 20 },
  failover: "reconnect",
} as const;

/** The machines of one test, and a path that only they use. */
export class Fleet {
  readonly path: string = `/fleet/${crypto.randomUUID()}`;
  readonly errors: unknown[] = [];
  readonly onError = (error: unknown): void => void this.errors.push(error);
  readonly warnings: Error[] = [];
  readonly onWarning = (warning: Error): void => void this.warnings.push(warning);
  readonly #address: string;

  constructor(address: string) {
    this.#address = address;
  }

  async machine(): Promise<Machine> {
    const proxy = await startFaultProxy({ target: this.#address });
    const zk = connectLazily(proxy.connectString, OPTIONS);
    onTestFinished(async () => {
      proxy.heal();
      await zk.close();
      await proxy.close();
    });
    await zk.when("connected");
    return {
      zk,
      proxy,
      async disconnect() {
        proxy.refuse();
        proxy.cut();
        await zk.when("suspended");
      },
      expire: async () => {
        const { id, password } = zk.session!;
        await (await connect(this.#address, { ...OPTIONS, session: { id, password } })).close();
      },
    };
  }
}

export function soon<T>(
  what: string,
  probe: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T> {
  return until(what, probe, 45_000, 2);
}

/** A promise that the test resolves. */
export function gate(): { readonly opened: Promise<void>; open(): void } {
  let open!: () => void;
  return { opened: new Promise<void>((resolve) => (open = resolve)), open };
}
