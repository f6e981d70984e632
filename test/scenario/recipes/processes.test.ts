import { type ChildProcess, fork } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { type FaultProxy, startFaultProxy } from "../../../src/testing/index.ts";
import { ChangeNotifier } from "../../support/data/changes.ts";
import type { HolderEvent } from "../../support/processes/holder.ts";
import { bundle } from "../../support/repository/bundle.ts";
import { RecipeWorld } from "../../support/servers/recipe-world.ts";

const KINDS = [
  "lock",
  "write lock",
  "multi-lock",
  "semaphore",
  "leader selector",
  "leader latch",
  "worker id",
  "item",
  "partition",
];

const directory = mkdtempSync(join(tmpdir(), "menagerie-processes-"));
const running = new Set<ChildProcess>();

beforeAll(() => bundle([join(import.meta.dirname, "../../support/processes/holder.ts")], directory));
afterAll(() => {
  for (const child of running) child.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
});

/** A process that competes for every kind of hold, behind its own proxy. */
class Holder {
  readonly proxy: FaultProxy;
  readonly child: ChildProcess;
  readonly #changes = new ChangeNotifier();
  /** Since the start or the last pause. */
  #delivered: HolderEvent[] = [];

  private constructor(proxy: FaultProxy, name: string) {
    this.proxy = proxy;
    this.child = fork(join(directory, "holder.mjs"), [proxy.connectString, name]);
    running.add(this.child);
    this.child.on("message", (event: HolderEvent) => {
      if (event.event === "resumed") this.#delivered = [];
      this.#delivered.push(event);
      this.#changes.note();
    });
  }

  static async start(world: RecipeWorld, name: string): Promise<Holder> {
    return new Holder(await startFaultProxy({ target: world.server.connectString }), name);
  }

  /** The kinds that have reported this event. */
  of(event: HolderEvent["event"]): string[] {
    return this.#delivered.flatMap((delivered) => (delivered.event === event ? [delivered.what] : []));
  }

  /** Resolves when every kind has reported this event. */
  async all(event: HolderEvent["event"]): Promise<void> {
    await this.#changes.until(() => KINDS.every((kind) => this.of(event).includes(kind)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill("SIGKILL");
    await this.proxy.close();
  }
}

const FAULTS: Readonly<Record<string, (holder: Holder) => void>> = {
  "is killed": ({ child }) => child.kill("SIGKILL"),
  "is paused": ({ child }) => child.send("pause"),
  "is paused, with its network gone": ({ child, proxy }) => {
    proxy.drop("both");
    child.send("pause");
  },
  "is cut off": ({ proxy }) => proxy.drop("both"),
};

// Concurrent, because each case spends most of its time waiting for a session to expire.
it.concurrent.each(Object.entries(FAULTS))(
  "a holder that %s is replaced by the next, and does no more work",
  async (name, fault) => {
    await using world = await RecipeWorld.start();
    const zk = await world.client();
    await zk.createAll("/queue/entries/entry-100-", { mode: "persistent-sequential" });
    await using first = await Holder.start(world, "first");
    await first.all("works");
    await using second = await Holder.start(world, "second");
    fault(first);
    await second.all("held");

    if (name.startsWith("is paused")) {
      first.child.kill("SIGCONT");
      await first.all("lost");
      expect(first.of("resumed")).toHaveLength(1);
      expect(first.of("works")).toEqual([]);
    } else {
      // All its reports so far precede the next holder's acquisition.
      expect(first.of("lost").sort()).toEqual(name === "is killed" ? [] : [...KINDS].sort());
    }
  },
);
