import { dirname } from "node:path";
import { bundleTool } from "./compile.mjs";

/** A rolldown plugin that replaces `helper-program.ts` with the compiled Kerberos helper as a string literal. */
export const inlineKerberosHelper = {
  name: "inline-kerberos-helper",
  load: {
    filter: { id: /[\\/]kerberos[\\/]helper-program\.ts$/ },
    async handler(id) {
      const { outputFiles } = await bundleTool({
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
