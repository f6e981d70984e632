import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { expect, it, onTestFinished } from "vitest";

interface Audit {
  readonly code: unknown;
  readonly output: string;
  /** The packages that npm submitted, as `name@version`. */
  readonly submitted: string[];
}

/** Audits `components`, or else the build, against a mock registry. Without `advisories`, the registry fails. */
async function audit(advisories: object | undefined, components?: object[]): Promise<Audit> {
  const home = mkdtempSync(join(tmpdir(), "audit-"));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const submitted: string[] = [];
  const registry = createServer(async (request, response) => {
    if (advisories === undefined) return void response.writeHead(503).end("{}");
    if (!request.url!.endsWith("/advisories/bulk")) return void response.writeHead(404).end("{}");
    const body: Record<string, string[]> = JSON.parse(gunzipSync(await buffer(request)).toString());
    for (const [name, versions] of Object.entries(body))
      submitted.push(...versions.map((each) => `${name}@${each}`));
    response.end(JSON.stringify(advisories));
  });
  await once(registry.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void registry.close());
  const env = {
    PATH: process.env.PATH,
    HOME: home,
    npm_config_globalconfig: join(home, "npmrc"),
    npm_config_registry: `http://127.0.0.1:${(registry.address() as AddressInfo).port}`,
    npm_config_update_notifier: "false",
    // The script must override this setting.
    npm_config_offline: "true",
  };
  const sbom = join(home, "sbom.json");
  writeFileSync(sbom, JSON.stringify({ components }));
  return new Promise((done) =>
    execFile(
      process.execPath,
      ["scripts/audit.mjs", ...(components ? [sbom] : [])],
      { env },
      (error, out, err) => done({ code: error?.code ?? 0, output: out + err, submitted: submitted.sort() }),
    ),
  );
}

it("audits exactly the bundled packages", async () => {
  const components: { purl: string }[] = JSON.parse(readFileSync("dist/sbom.cdx.json", "utf8")).components;
  const submitted = components.map(({ purl }) => decodeURIComponent(purl).replace("pkg:npm/", "")).sort();
  expect(await audit({})).toMatchObject({ code: 0, submitted });
});

it("fails for an advisory on one of two bundled versions", async () => {
  const advisory = { id: 1, title: "Prototype pollution", severity: "low", vulnerable_versions: "<2.0.0" };
  const components = ["1.0.0", "2.0.0"].map((version) => ({ group: "@example", name: "parser", version }));
  const result = await audit({ "@example/parser": [advisory] }, components);
  expect(result).toMatchObject({ code: 1, output: expect.stringContaining(advisory.title) });
});

it("fails if the registry is unavailable", async () => {
  expect(await audit(undefined)).toMatchObject({ code: 1, output: expect.stringContaining("503") });
});

it.each([[[]], [[{ name: "parser" }]]])("rejects the components %j", async (components) => {
  expect(await audit({}, components)).toMatchObject({ code: 2, submitted: [] });
});
