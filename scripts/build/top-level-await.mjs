/**
 * Returns a plugin that lets the main files of programs use `await` outside of functions, which CommonJS forbids. It
 * moves everything but their imports and exported types into an async function.
 */
export function topLevelAwait(sources) {
  return {
    name: "top-level-await",
    transform: {
      filter: { id: sources.map((source) => `**/${source}`), code: /\bawait\b/ },
      handler(code) {
        const outside = [];
        const inside = [];
        for (const { type, start, end } of this.parse(code, { lang: "ts" }).body) {
          (/^(Import|Export)/.test(type) ? outside : inside).push(code.slice(start, end));
        }
        // As in an ES module, a program whose await never settles exits with code 13 instead of appearing to succeed.
        return `${outside.join("\n")}
          const markUnfinished = () => { process.exitCode ??= 13; };
          process.on("beforeExit", markUnfinished);
          (async () => { ${inside.join("\n")} })().then(() => process.off("beforeExit", markUnfinished));`;
      },
    },
  };
}
