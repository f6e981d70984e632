// A setup file for the tests of a release. It provides `expectExcepted`, which released-tests.ts puts in place of the
// `expect` of each listed assertion, so that the rest of its test still runs.
import { afterAll, expect } from "vitest";
import { EXCEPTIONS } from "./exceptions.ts";

const failed = new Set<string>();

/** Wraps a chain of matchers so that an error, thrown or rejected, goes to `onFailure`. */
function intercepted(assertion: object, onFailure: (error: Error) => void): object {
  return new Proxy(assertion, {
    get(target, key) {
      const member: unknown = Reflect.get(target, key);
      if (typeof member === "object" && member !== null) return intercepted(member, onFailure);
      if (typeof member !== "function") return member;
      return (...args: unknown[]) => {
        try {
          const result = member.apply(target, args);
          return "then" in Object(result) ? result.then(undefined, onFailure) : result;
        } catch (error) {
          return onFailure(error as Error);
        }
      };
    },
  });
}

Object.assign(globalThis, {
  expectExcepted: (index: number, line: number) => (value: unknown, message?: string) =>
    intercepted(expect(value, message), (error) => {
      const exception = EXCEPTIONS[index]!;
      if (exception.kind !== "assertion" || !exception.failure.test(error.message)) throw error;
      failed.add(`${index}:${line}`);
    }),
});

afterAll(() => {
  const path = expect.getState().testPath!;
  const stale = EXCEPTIONS.flatMap(({ kind, commit, file, lines }, index) =>
    kind === "assertion" && path.includes(`-${commit}-`) && path.endsWith(`/test/${file}`)
      ? lines.filter((line) => !failed.has(`${index}:${line}`)).map((line) => `${file}:${line}`)
      : [],
  );
  expect(stale, "these assertions no longer fail: remove them from exceptions.ts").toEqual([]);
});
