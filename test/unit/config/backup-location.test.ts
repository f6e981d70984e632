import { expect, test } from "vitest";
import { configFromEntries } from "../../../src/config/load.ts";

test.each([
  ["bucket/prefix", true],
  ["/backups", false],
  ["s3://bucket/prefix", false],
])("backup.to=%s counts as a misread path: %s", (location, isMisread) => {
  const { notices } = configFromEntries({ dataDir: "/data", clientPort: "0", "backup.to": location });
  expect(notices.some(({ code }) => code === "path-misread")).toBe(isMisread);
});
