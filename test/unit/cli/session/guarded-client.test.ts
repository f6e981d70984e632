import { expect, test, vi } from "vitest";
import { guardedClient } from "../../../../src/cli/session/guarded-client.ts";
import { commandConnection } from "../../../support/cli/command-contexts.ts";
import { LOST, NEVER_ABORTED } from "../../../support/clients/action-world.ts";

test.each(["create", "delete", "set", "setAcl", "multi", "createAll", "deleteAll", "reconfig"] as const)(
  "%s is not queued during an outage, and works again after it",
  async (name) => {
    const [send, ready] = [vi.fn(), vi.fn()];
    const client = guardedClient(commandConnection({ client: { [name]: send }, ready }), 1000, NEVER_ABORTED);
    const method = client[name];
    const call = (path: string) => Reflect.apply(method, undefined, [path]);
    await call("/before");
    ready.mockRejectedValueOnce(LOST);
    await expect(call("/during")).rejects.toBe(LOST);
    await call("/after");
    expect(send.mock.calls).toEqual([["/before"], ["/after"]]);
  },
);
