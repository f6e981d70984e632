// The check with which every entry point begins. Its syntax must suit old versions of Node.js. Bun and Deno report
// the version of Node.js that they imitate, which says little about their features, so they are not rejected.

// A bundled package may have a variable named `process`.
const PROCESS = "globalThis.process";
const VERSIONS = `${PROCESS}.versions`;
const MESSAGE = `"Menagerie needs Node.js 26 or later. This is " + ${PROCESS}.version + ". Install Node.js 26, and put it first in the PATH."`;
const IS_TOO_OLD = `parseInt(${VERSIONS}.node, 10) < 26 && !${VERSIONS}.bun && !${VERSIONS}.deno`;

export const PROGRAM_CHECK = `if (${IS_TOO_OLD}) { console.error(${MESSAGE}); ${PROCESS}.exit(1); }`;
export const LIBRARY_CHECK = `if (${IS_TOO_OLD}) throw new Error(${MESSAGE});`;
