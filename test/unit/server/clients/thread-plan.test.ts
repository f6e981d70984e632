import { expect, test } from "vitest";
import { AUTOMATIC } from "../../../../src/config/value-type.ts";
import { planThreads } from "../../../../src/server/clients/thread-plan.ts";
import { IO_THREAD_BYTES } from "../../../../src/server/memory/process-budget.ts";
import { newProcessMemory } from "../../../support/servers/server-parts.ts";

const planWith = (freeBytes: number) =>
  planThreads(
    AUTOMATIC,
    newProcessMemory({ bytes: 32 * IO_THREAD_BYTES, arbiter: { freeBytes: () => freeBytes } }),
    () => 3,
  );

// An old runtime has no automatic threads.
test.skipIf(planWith(0) === undefined)(
  "automatic threads start only if there is free memory for all of them",
  () => {
    const shortage = "it has too little free memory";
    expect(planWith(2 * IO_THREAD_BYTES - 1)!.obstacle()).toBe(shortage);
    expect(planWith(2 * IO_THREAD_BYTES)!.obstacle()).not.toBe(shortage);
  },
);
