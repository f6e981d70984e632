/**
 * Returns a plugin that lets the main files of programs use `await` outside of functions, which CommonJS forbids. It
 * wraps everything after their imports and exported types in an async function. Every line keeps its number.
 */
export function topLevelAwait(sources) {
  return {
    name: "top-level-await",
    transform: {
      filter: { id: sources.map((source) => `**/${source}`), code: /\bawait\b/ },
      handler(code) {
        const { end = 0 } =
          this.parse(code, { lang: "ts" }).body.findLast(({ type }) => /^(Import|Export)/.test(type)) ?? {};
        // As in an ES module, a program whose await never settles exits with code 13 instead of appearing to succeed.
        const wrapped = `${code.slice(0, end)} async function runProgram() {${code.slice(end)}}
          const markUnfinished = () => { process.exitCode ??= 13; };
          process.on("beforeExit", markUnfinished);
          runProgram().then(() => process.off("beforeExit", markUnfinished));`;
        return { code: wrapped, map: null };
      },
    },
  };
}
