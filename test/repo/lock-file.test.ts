import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";

interface LockedPackage {
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

// Otherwise `npm install` changes the lock file of a clean clone.
describe.each([
  ["package-lock.json", 20],
  ["dev-tools/package-lock.json", 7],
  ["site/package-lock.json", 20],
])("%s", (file, optionalMin) => {
  const lockFile = readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");
  const packages = Object.entries(JSON.parse(lockFile).packages as Record<string, LockedPackage>);

  it("names no registry", () => {
    expect(lockFile).not.toContain('"resolved":');
  });

  it("has the packages of every platform", () => {
    const names = new Set(packages.map(([path]) => path.replace(/^.*node_modules\//, "")));
    const optional = packages.flatMap(([, { optionalDependencies = {} }]) =>
      Object.keys(optionalDependencies),
    );
    expect(optional.length).toBeGreaterThan(optionalMin);
    expect(optional.filter((name) => !names.has(name))).toEqual([]);
  });
});
