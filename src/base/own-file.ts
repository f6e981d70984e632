/**
 * A file of this package, from which `createRequire` finds the optional packages that are installed beside it. This
 * code is built as an ES module and as CommonJS, where `import.meta` is empty.
 */
export function ownFile(): string {
  try {
    return new URL(import.meta.url).href;
  } catch {
    return __filename;
  }
}
