import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

/**
 * Writes a CycloneDX SBOM of the bundled `packages`. `npm sbom` cannot generate it: it describes node_modules, where
 * they are mixed with the build tools. The file has no timestamp, serial number or download URL, so builds are
 * reproducible.
 */
export async function writeSbom(root, packages, target) {
  const own = componentOf(JSON.parse(await readFile(join(root, "package.json"), "utf8")));
  const components = packages.map(({ manifest }) => componentOf(manifest));
  const sbom = {
    bomFormat: "CycloneDX",
    specVersion: "1.6",
    version: 1,
    metadata: { component: { ...own, type: "application" } },
    components,
    dependencies: [{ ref: own.purl, dependsOn: components.map(({ purl }) => purl) }],
  };
  await writeFile(target, `${JSON.stringify(sbom, null, 2)}\n`);
}

function componentOf({ name, version, license }) {
  const purl = `pkg:npm/${name.replace("@", "%40")}@${encodeURIComponent(version)}`;
  const [, group, baseName] = /^(?:(@[^/]+)\/)?(.+)$/.exec(name);
  const licenses = [/\s/.test(license) ? { expression: license } : { license: { id: license } }];
  return { type: "library", "bom-ref": purl, group, name: baseName, version, purl, licenses };
}
