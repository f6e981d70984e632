import { statSync } from "node:fs";
import { isAbsolute, relative, sep } from "node:path";

/** The share of a chunk's source that its name must cover. */
const SHARE = 0.75;

/**
 * Names a chunk after the deepest folder or file that holds most of its source, or else after its largest layers, so
 * that a stack trace shows the subsystem. The bundler would name it after any one of its modules.
 */
export function chunkName(root, { name, moduleIds }) {
  const sizes = new Map();
  let total = 0;
  for (const file of moduleIds.filter((id) => isAbsolute(id))) {
    // The first part is `src` or `node_modules`.
    const [, ...parts] = relative(root, file)
      .replace(/\.\w+$/, "")
      .split(sep);
    const { size } = statSync(file);
    total += size;
    for (let depth = 1; depth <= parts.length; depth++) {
      const path = parts.slice(0, depth).join("/");
      sizes.set(path, (sizes.get(path) ?? 0) + size);
    }
  }
  if (total === 0) return name;
  const deepest = [...sizes].findLast(([, size]) => size >= total * SHARE)?.[0];
  return (deepest ?? largestLayers(sizes, total).join("-and-")).replace(/\W/g, "-");
}

function largestLayers(sizes, total) {
  const layers = [];
  let covered = 0;
  for (const [path, size] of [...sizes].sort(([, a], [, b]) => b - a)) {
    if (path.includes("/") || covered >= total * SHARE) continue;
    layers.push(path);
    covered += size;
  }
  return layers;
}
