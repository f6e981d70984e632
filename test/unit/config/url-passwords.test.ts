import { expect, test } from "vitest";
import { createS3Client } from "../../../src/backup/locations/s3-client.ts";
import { hideSecrets } from "../../../src/config/hide-secrets.ts";
import { configFromEntries } from "../../../src/config/load.ts";
import { settingsInEffect } from "../../../src/server/admin/settings-in-effect.ts";
import { withoutSecret } from "../../../src/tools/apply/host-changes.ts";

const configWith = (entries: Record<string, string>) =>
  configFromEntries({ dataDir: "/data", clientPort: "1", "admin.enableServer": "true", ...entries });

test.each([
  ["backup.s3.endpoint", "http://minio:s3cr3t@host:9000", "http://minio:***@host:9000"],
  ["backup.to", "s3://key:s3cr3t/with@signs@bucket/zk", "s3://key:***@bucket/zk"],
  ["backup.s3.endpoint", "https://host:9000/path", "https://host:9000/path"],
])("%s=%s is shown as %s", (key, value, shown) => {
  const config = configWith({ [key]: value });
  expect(settingsInEffect(config).find((each) => each.key === key)?.value).toBe(shown);
  expect(config.systemProperties[`zookeeper.${key}`]).toBe(shown);
  for (const mask of [hideSecrets, withoutSecret]) expect(mask(`${key}=${value}`)).toBe(`${key}=${shown}`);
});

test("errors and warnings mask it too", () => {
  const masked = /^(?!.*s3cr3t).*user:\*\*\*@host/;
  expect(() => configWith({ "admin.memberUrls": "1=http://user:s3cr3t@host" })).toThrow(masked);
  expect(() => createS3Client("ftp://user:s3cr3t@host")).toThrow(masked);
  const { notices } = configWith({ "backup.s3.endpoint": "http://user:s3cr3t@host # ours" });
  expect(JSON.stringify(notices)).toMatch(masked);
});
