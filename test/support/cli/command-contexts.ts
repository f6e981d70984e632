import { ChildProcess } from "node:child_process";
import { VirtualClock } from "../../../sim/virtual/virtual-clock.ts";
import { BackupArchive } from "../../../src/backup/backup-archive.ts";
import { directoryStore } from "../../../src/backup/locations/directory-store.ts";
import { createPrng } from "../../../src/base/prng.ts";
import type { BackupContext } from "../../../src/cli/commands/backup/backup-context.ts";
import type { HoldFlags } from "../../../src/cli/commands/coordination/run-holding.ts";
import type { HistoricalContext } from "../../../src/cli/commands/history/historical-context.ts";
import type { Invocation } from "../../../src/cli/frame/definition.ts";
import { painter } from "../../../src/cli/print/painter.ts";
import { CommandConnection } from "../../../src/cli/session/connection.ts";
import type { ViewContext } from "../../../src/cli/views/view-context.ts";
import { Hold } from "../../../src/recipes/holds/hold.ts";
import { NEVER_ABORTED } from "../clients/action-world.ts";
import { idleClient } from "../clients/idle-client.ts";
import { znodeAt } from "../clients/replies.ts";
import { newDisk } from "../data/storage.ts";
import type { Overrides } from "../override.ts";
import { override } from "../override.ts";
import { invocationOf } from "./run-menagerie.ts";

const ignore = (): void => {};
const PLAIN = { paint: painter(false, {}), isJson: false, signal: NEVER_ABORTED };

/** A command's connection on an idle client. */
export function commandConnection(overrides: Overrides<CommandConnection> = {}): CommandConnection {
  return override(new CommandConnection("idle:1", () => idleClient()), overrides);
}

/** The context of a view on an idle client. Like the other contexts, it discards its output. */
export function viewContext(overrides: Overrides<ViewContext> = {}): ViewContext {
  return override<ViewContext>(
    { ...PLAIN, client: idleClient(), out: ignore, err: ignore, emit: ignore },
    overrides,
  );
}

/** The context of a history command, with an empty history and without a client or terminal. */
export function historicalContext(overrides: Overrides<HistoricalContext> = {}): HistoricalContext {
  const console = { out: ignore, err: ignore };
  return override<HistoricalContext>(
    {
      ...PLAIN,
      async *sendQuery() {},
      client: undefined,
      prompt: undefined,
      undoCommand: (args) => `menagerie undo ${args}`,
      console,
    },
    overrides,
  );
}

/** The context of a backup command, with an empty archive at /b of a virtual disk. */
export function backupContext(overrides: Overrides<BackupContext> = {}): BackupContext {
  const disk = newDisk();
  const context: BackupContext = {
    disk,
    clock: new VirtualClock(),
    rng: createPrng(1),
    flags: { location: "/b" },
    archive: new BackupArchive(directoryStore(disk, "/b")),
    prompt: undefined,
    spareDisksOf: ignore,
    print: ignore,
    warn: ignore,
  };
  return override(context, overrides);
}

/** A child that was never spawned. It has no pid, so it must not send a real signal. */
export function idleChild(): ChildProcess {
  return override(new ChildProcess(), { kill: () => false });
}

/** A lock that a command holds until `loss` aborts. */
export function heldLock(loss: AbortSignal, overrides: Overrides<Hold> = {}): Hold {
  const hold = new Hold(idleClient(), znodeAt("/lock", { czxid: 1 }));
  Object.defineProperty(hold, "isHeld", { get: () => !loss.aborted, configurable: true });
  return override(hold, { signal: loss, ...overrides });
}

/** The invocation of a command that runs `trailing` under a lock. */
export function holdingInvocation(
  trailing: readonly string[],
  flags: Partial<HoldFlags> = {},
): Invocation<HoldFlags> {
  return { ...invocationOf<HoldFlags>([], { sessionTimeout: 6000, waitFor: "output", ...flags }), trailing };
}
