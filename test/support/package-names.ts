import { fileURLToPath } from "node:url";

const source = (path: string): string => fileURLToPath(new URL(`../../src/${path}`, import.meta.url));

/**
 * Vite aliases. The examples import the package by name, as programs do, but the tests run them against the sources.
 */
export const PACKAGE_NAMES = [
  { find: /^menagerie$/, replacement: source("client/index.ts") },
  { find: /^menagerie\/(recipes|testing)$/, replacement: source("$1/index.ts") },
];
