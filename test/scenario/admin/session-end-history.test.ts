import { expect, test } from "vitest";
import { runMenagerie } from "../../support/cli/run-menagerie.ts";
import { startWithAdmin } from "../../support/servers/admin-server.ts";

test("history shows whether the session of an ephemeral znode was closed or expired", async () => {
  const { server, client } = await startWithAdmin({ tickTime: "100", maxSessionTimeout: "30000" });
  const observer = await client();
  const closing = await client();
  const leaving = await client({ sessionTimeoutMs: 3000 });
  await leaving.create("/expired", { mode: "ephemeral" });
  await leaving.close({ session: "keep" });
  await closing.create("/closed", { mode: "ephemeral" });
  await closing.close();
  await expect.poll(() => observer.exists("/expired"), { timeout: 20_000 }).toBeNull();
  const { out } = await runMenagerie(["history", "/", "-R", "--server", `127.0.0.1:${server.clientPort}`]);
  expect(out).toContain("delete /closed (its session was closed)");
  expect(out).toContain("delete /expired (its session expired)");
});
