// npm run audit [-- SBOM]: runs `npm audit` on the bundled packages. In the checkout, npm cannot tell them from the
// development tools, so it gets a lock file that has only the SBOM's components.

import { spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** @typedef {{ name: string, version: string }} Package */

/** @type {(file: string) => Package[]} */
function readPackages(file) {
  try {
    const { components = [] } = JSON.parse(readFileSync(file, "utf8"));
    if (components.length === 0) throw new Error("it lists no components");
    return components.map(({ group, name, version }) => {
      if (!name || !version) throw new Error("a component has no name or no version");
      return { name: group ? `${group}/${name}` : name, version };
    });
  } catch (error) {
    console.error(`Cannot audit ${file}: ${error.message}. \`npm run build\` writes the SBOM.`);
    process.exit(2);
  }
}

/** @type {(directory: string, bundled: Package[]) => void} */
function writeProject(directory, bundled) {
  const root = { dependencies: {} };
  const packages = { "": root };
  for (const { name, version } of bundled) {
    // Aliases allow several versions of one package.
    const alias = `${name}-${version}`;
    root.dependencies[alias] = `npm:${name}@${version}`;
    packages[`node_modules/${alias}`] = { name, version };
  }
  writeFileSync(join(directory, "package.json"), JSON.stringify(root));
  writeFileSync(join(directory, "package-lock.json"), JSON.stringify({ lockfileVersion: 3, packages }));
}

const bundled = readPackages(process.argv[2] ?? join(import.meta.dirname, "../dist/sbom.cdx.json"));
const cwd = mkdtempSync(join(tmpdir(), "menagerie-audit-"));
try {
  writeProject(cwd, bundled);
  console.log(`Auditing ${bundled.length} bundled packages.`);
  // In offline mode, npm would report no vulnerabilities without asking the registry.
  const command = "npm audit --package-lock-only --audit-level=low --offline=false";
  process.exitCode = spawnSync(command, { cwd, shell: true, stdio: "inherit" }).status ?? 1;
} finally {
  rmSync(cwd, { recursive: true });
}
