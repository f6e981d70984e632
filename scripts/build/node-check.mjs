// The check with which every entry point begins. It tests the function that all of them need, and not the version
// number, so that it rejects only a Node.js on which they would crash. Its syntax must suit old versions.

// A bundled package may have a variable named `process`.
const PROCESS = "globalThis.process";
const MESSAGE = `"Menagerie needs Node.js 20.19 or a later 20, or 22.12 or later. This is " + ${PROCESS}.version + "."`;
const IS_TOO_OLD = `typeof ${PROCESS}.getBuiltinModule !== "function"`;

export const PROGRAM_CHECK = `if (${IS_TOO_OLD}) { console.error(${MESSAGE}); ${PROCESS}.exit(1); }`;
export const LIBRARY_CHECK = `if (${IS_TOO_OLD}) throw new Error(${MESSAGE});`;
