import { expect, test } from "vitest";
import { redact } from "../../../../../src/cli/shell/commands/redact.ts";
import { parseOptions } from "../../../../../src/cli/shell/parsing/option-parser.ts";
import { viewContext } from "../../../../support/cli/command-contexts.ts";
import { shellSession, stubClient } from "../../../../support/cli/shell-session.ts";
import { actionWorld, intercept } from "../../../../support/clients/action-world.ts";

const world = actionWorld();

test("redact does not write a secret back over its replacement", async () => {
  const root = await world.plant();
  const client = intercept(world.zk, "multi", () => world.ann.set(root, "replaced"));
  const { shell } = shellSession(() => stubClient());
  const context = { ...viewContext({ client }), shell, synopsis: "", connection: shell.connection! };
  await expect(redact.run(parseOptions([root]), context)).rejects.toThrow(
    "Another client wrote at the same time",
  );
});
