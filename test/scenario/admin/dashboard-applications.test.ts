import { expect, test } from "vitest";
import { parseAcl } from "../../../src/client/index.ts";
import { SILENT_LOG } from "../../../src/server/start-server.ts";
import { addDeadLetters } from "../../support/applications.ts";
import { DashboardCaller } from "../../support/dashboard/api-caller.ts";
import { startWithDashboard } from "../../support/dashboard/in-process.ts";

const ANN = { user: "ann", password: "s3cr3t" };

test("a visitor sees only what any client may read, and an operator's repair is audited", async () => {
  const lines: string[] = [];
  const log = { ...SILENT_LOG, info: (...parts: unknown[]) => void lines.push(String(parts.at(-1))) };
  await using server = await startWithDashboard({ "audit.enable": "true" }, { log });
  const zk = await server.client({ auth: [{ scheme: "digest", auth: "ann:s3cr3t" }] });
  await addDeadLetters(zk, "/private/queue", 2);
  for (const path of ["/private/queue/dead", "/private"]) await zk.setAcl(path, parseAcl("auth::cdrwa"));
  const caller = new DashboardCaller(server.port);
  const path = "/private/queue";
  const ids = (await zk.children(`${path}/dead`)).children;
  expect(await caller.pieces("applications", { path: "/" })).toMatchObject([
    { applications: [], coverage: { isComplete: false, denied: { paths: ["/private"] } } },
  ]);
  await expect(caller.call("deadLetters", { path })).rejects.toThrow("NOAUTH");
  await expect(caller.call("repair", { path, action: "discard", ids })).rejects.toThrow("SIGNEDOUT");
  await caller.signIn({ scheme: "none" });
  expect(await caller.call("repair", { path, action: "discard", ids })).toMatchObject({
    done: 0,
    failure: { code: "NOAUTH" },
  });
  await caller.signIn({ ...ANN, path: "/private" });
  expect(
    (await caller.pieces("applications", { path: "/" })).flatMap((step) => step.applications),
  ).toMatchObject([{ path, deadLetters: 2 }]);
  expect(await caller.call("repair", { path, action: "retry", ids: ["../entries"] })).toHaveProperty(
    "failure",
  );
  lines.length = 0;
  expect(await caller.call("repair", { path, action: "retry", ids })).toEqual({ done: 2, missing: 0 });
  expect(await caller.call("repair", { path, action: "retry", ids })).toEqual({ done: 0, missing: 2 });
  expect(lines.filter((line) => /ann.*operation=create.*entries.*result=success/.test(line))).toHaveLength(2);
});

test("dead letters are sorted over all pages", async () => {
  await using server = await startWithDashboard();
  const zk = await server.client();
  await addDeadLetters(zk, "/queue", 1, "a");
  await addDeadLetters(zk, "/queue", 55, "b");
  const caller = new DashboardCaller(server.port);
  const errorsOf = async (query: object): Promise<string> =>
    (await caller.call("deadLetters", { path: "/queue", ...query })).letters
      .map(({ error }) => error)
      .join("");
  expect(await errorsOf({})).toBe("b".repeat(50));
  expect(await errorsOf({ page: 2 })).toBe("bbbbba");
  expect(await errorsOf({ order: "error", direction: "ascending" })).toBe(`a${"b".repeat(49)}`);
});
