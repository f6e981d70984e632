import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { TEST_ENSEMBLE } from "../../src/testing/test-ensemble-options.ts";
import { TEST_SERVER } from "../../src/testing/test-server-options.ts";
import { runNodeTest } from "../support/repository/node-test.ts";
import { docsPath, readDocs, withSection } from "./generated-section.ts";
import { optionTable } from "./option-table.ts";

const guidePath = (file: string): string => new URL(`testing-guide/${file}`, import.meta.url).pathname;
const code = (language: string, file: string): string =>
  `\`\`\`${language}\n${readFileSync(guidePath(file), "utf8").replace(/\n\n$/, "\n")}\`\`\`\n`;

it("docs/reference/testing.md shows the current options", async () => {
  const server = optionTable("testing/test-server-options.ts", "TEST_SERVER", TEST_SERVER);
  const withServer = withSection(readDocs("reference/testing.md"), "server options", server);
  const members = optionTable("testing/test-ensemble-options.ts", "TEST_ENSEMBLE", TEST_ENSEMBLE);
  const withOptions = withSection(withServer, "ensemble options", members);
  await expect(withOptions).toMatchFileSnapshot(docsPath("reference/testing.md"));
});

// registration.test.ts and failover.test.ts run as separate tests.
it("docs/guides/testing.md shows the current example tests", async () => {
  const subject = withSection(readDocs("guides/testing.md"), "subject", code("ts", "registration.ts"));
  const vitest = withSection(subject, "vitest", code("ts", "registration.test.ts"));
  const ensemble = withSection(vitest, "ensemble", code("ts", "failover.test.ts"));
  const nodeTest = withSection(ensemble, "node-test", code("js", "registration.node-test.mjs"));
  await expect(nodeTest).toMatchFileSnapshot(docsPath("guides/testing.md"));
});

it("the node:test example passes under node --test", async () => {
  expect(await runNodeTest(guidePath("registration.node-test.mjs"))).toBe(2);
});
