import { expect, onTestFinished, test } from "vitest";
import { parseAcl } from "../../../../src/client/index.ts";
import { startTestServer } from "../../../../src/testing/index.ts";
import { examineRules } from "../../../../src/tools/doctor/rule-checks.ts";
import { liftQueryDeadlines } from "../../../support/cli/query-deadlines.ts";
import { serverReport } from "../../../support/monitor/scripted-member.ts";

test("the exemptions are read from a server that has rules, with the operator's login", async () => {
  liftQueryDeadlines();
  const server = await startTestServer();
  onTestFinished(() => server[Symbol.asyncDispose]());
  const login = { auth: [{ scheme: "digest", auth: "ops:secret" }] };
  await (await server.connect(login)).setAcl("/", parseAcl("auth::cdrwa"));
  const members = [
    serverReport({ address: "", role: "unreachable" }),
    serverReport({ address: server.connectString, role: "leader", numbers: { rule_count: 1 } }),
  ];
  expect(await examineRules(members, () => login)).toMatchObject({
    findings: [{ id: "rule-exemptions" }],
    gaps: [],
  });
  expect(await examineRules(members, () => ({}))).toEqual({
    findings: [],
    gaps: [expect.stringContaining("cannot be read")],
  });
});
