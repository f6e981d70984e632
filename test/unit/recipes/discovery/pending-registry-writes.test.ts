import { join } from "node:path";
import { expect, test } from "vitest";
import { InstanceNode } from "../../../../src/recipes/discovery/instance-node.ts";
import { Registration } from "../../../../src/recipes/discovery/registration.ts";
import { Registry } from "../../../../src/recipes/discovery/registry.ts";
import { RegistryFile } from "../../../../src/recipes/discovery/registry-file.ts";
import { completed } from "../../../../src/recipes/discovery/service-instance.ts";
import { CHANGE_DATA, PersistentNode } from "../../../../src/recipes/membership/persistent-node.ts";
import { Deadline } from "../../../../src/recipes/shared/deadline.ts";
import { directoryWith } from "../../../support/cli/directories.ts";
import { idleClient } from "../../../support/clients/idle-client.ts";
import { znodeAt } from "../../../support/clients/replies.ts";
import { HeldCalls, nextTurn } from "../../../support/held-calls.ts";
import { override } from "../../../support/override.ts";

test("a registration shows a pending update after the one before it has ended", async () => {
  const writes = new HeldCalls();
  const client = idleClient();
  const znode = new InstanceNode(
    client,
    override(new PersistentNode(client, "/services/api/a"), { [CHANGE_DATA]: writes.call }),
    "DYNAMIC",
  );
  const registration = new Registration(
    completed({ name: "api", address: "a", port: 1, enabled: true }, 0),
    "{}",
    znode,
    (instance) => JSON.stringify(instance),
    async () => {},
  );
  const updates = [registration.update({ port: 2 }), registration.update({ enabled: false })];
  await nextTurn();
  await writes.resolve(0);
  expect(registration.instance).toMatchObject({ port: 2, enabled: false });
  await writes.resolve(1);
  await Promise.all(updates);
  expect(registration.instance).toMatchObject({ port: 2, enabled: false });
});

test("a registry that changes and closes while its file is written saves that change", async () => {
  const registry = new Registry({ downMs: 0, keepsLastKnown: false });
  const file = new RegistryFile(join(directoryWith(), "cache"), "/services", registry, {
    client: idleClient(),
  });
  const stop = new AbortController();
  const running = file.keepCurrent(new Deadline("saving", { signal: stop.signal }));
  const node = { ...znodeAt("/services/api/a"), data: Buffer.from("{}") };
  registry.apply({ type: "added", node }, completed({ name: "api", address: "a", port: 1 }, 0));
  stop.abort();
  await expect(running).rejects.toThrow("aborted");
  expect(await file.read()).toMatchObject([{ path: "/services/api/a" }]);
});
