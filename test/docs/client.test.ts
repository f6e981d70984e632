import { expect, it } from "vitest";
import { CREATE, PUT } from "../../src/client/call-options.ts";
import { CONNECT, TLS } from "../../src/client/options.ts";
import { RETRY } from "../../src/client/retry-options.ts";
import { docsPath, readDocs, withSection } from "../support/repository/generated-section.ts";
import { callTable } from "./call-table.ts";
import { optionTable } from "./option-table.ts";

const SECTIONS: Record<string, string> = {
  "connect options": optionTable("client/options.ts", "CONNECT", CONNECT),
  "tls options": optionTable("client/options.ts", "TLS", TLS),
  "create options": optionTable("client/call-options.ts", "CREATE", CREATE),
  "put options": optionTable("client/call-options.ts", "PUT", PUT),
  "retry options": optionTable("client/retry-options.ts", "RETRY", RETRY),
  calls: callTable("client/client.ts", "Client", "paragraph"),
};

it("docs/reference/client.md has a row for every option and call (regenerate with: npx vitest run test/docs -u)", async () => {
  let document = readDocs("reference/client.md");
  for (const [name, table] of Object.entries(SECTIONS)) document = withSection(document, name, table);
  await expect(document).toMatchFileSnapshot(docsPath("reference/client.md"));
});
