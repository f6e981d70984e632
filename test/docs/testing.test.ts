import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { TEST_ENSEMBLE } from "../../src/testing/test-ensemble-options.ts";
import { TEST_SERVER } from "../../src/testing/test-server-options.ts";
import { docsPath, readDocs, withSection } from "../support/repository/generated-section.ts";
import { runNodeTest } from "../support/repository/node-test.ts";
import { callTable } from "./call-table.ts";
import { optionTable } from "./option-table.ts";

const guidePath = (file: string): string => join(import.meta.dirname, `testing-guide/${file}`);
const code = (language: string, file: string): string =>
  `\`\`\`${language}\n${readFileSync(guidePath(file), "utf8").replace(/\n\n$/, "\n")}\`\`\`\n`;

const SECTIONS: Record<string, string> = {
  "server options": optionTable("testing/test-server-options.ts", "TEST_SERVER", TEST_SERVER),
  "server calls": callTable("testing/test-server.ts", "TestServer", "paragraph"),
  "ensemble options": optionTable("testing/test-ensemble-options.ts", "TEST_ENSEMBLE", TEST_ENSEMBLE),
  "ensemble calls": callTable("testing/test-ensemble.ts", "TestEnsemble", "paragraph"),
  "member calls": callTable("testing/test-member.ts", "TestMember", "paragraph"),
  "proxy calls": callTable("testing/fault-proxy.ts", "FaultProxy", "paragraph"),
};

it("docs/reference/testing.md shows the current options and calls", async () => {
  let document = readDocs("reference/testing.md");
  for (const [name, table] of Object.entries(SECTIONS)) document = withSection(document, name, table);
  await expect(document).toMatchFileSnapshot(docsPath("reference/testing.md"));
});

// registration.test.ts and failover.test.ts run as separate tests.
it("docs/guides/testing.md shows the current example tests", async () => {
  const subject = withSection(readDocs("guides/testing.md"), "subject", code("ts", "registration.ts"));
  const vitest = withSection(subject, "vitest", code("ts", "registration.test.ts"));
  const ensemble = withSection(vitest, "ensemble", code("ts", "failover.test.ts"));
  const nodeTest = withSection(ensemble, "node-test", code("js", "registration.node-test.mjs"));
  const junit = withSection(nodeTest, "junit", code("java", "MenagerieTest.java"));
  await expect(junit).toMatchFileSnapshot(docsPath("guides/testing.md"));
});

it("the node:test example passes under node --test", async () => {
  expect(await runNodeTest(guidePath("registration.node-test.mjs"))).toBe(2);
});
