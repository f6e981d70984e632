import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";

const { deadLinks } = await import(join(import.meta.dirname, "../../site/dead-links.mjs"));

it("reports missing pages, files and anchors, and links that leave the base path", () => {
  const site = mkdtempSync(join(tmpdir(), "site-"));
  onTestFinished(() => rmSync(site, { recursive: true }));
  const alive = ["guide/", "guide/index.html#größe", "/base/alerts.yml", "#top", "https://example.com/x"];
  const dead = ["gone.html", "guide/#gone", "#gone", "gone.yml", "/alerts.yml"];
  const links = [...alive, ...dead].map((href) => `<a id="top" href="${href}">`);
  mkdirSync(join(site, "guide"));
  writeFileSync(join(site, "guide/index.html"), '<h2 id="größe">');
  writeFileSync(join(site, "alerts.yml"), "");
  writeFileSync(join(site, "index.html"), links.join(""));

  expect(deadLinks(site, "/base/")).toEqual(dead.map((href) => `index.html: ${href}`));
});
