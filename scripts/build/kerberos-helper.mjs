import { dirname } from "node:path";
import { build } from "esbuild";
import { NODE_BUNDLE, SMALL } from "../bundle-options.mjs";

/** A rolldown plugin that replaces `helper-program.ts` with the compiled Kerberos helper as a string literal. */
export const inlineKerberosHelper = {
  name: "inline-kerberos-helper",
  load: {
    filter: { id: /[\\/]kerberos[\\/]helper-program\.ts$/ },
    async handler(id) {
      const { outputFiles } = await build({
        ...NODE_BUNDLE,
        ...SMALL,
        stdin: {
          contents: 'import { runHelper } from "./helper-process.ts"; runHelper();',
          resolveDir: dirname(id),
        },
        format: "iife",
        write: false,
      });
      return `export const HELPER_PROGRAM = ${JSON.stringify(outputFiles[0].text)};`;
    },
  },
};
