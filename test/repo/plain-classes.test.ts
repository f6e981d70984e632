import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { compileModule } from "../../scripts/build/compile.mjs";
// @ts-expect-error The build scripts have no types.
import { isOnRequestPath, withPlainClasses } from "../../scripts/build/plain-classes.mjs";
import { Fifo } from "../../src/base/fifo.ts";

const ROOT = join(import.meta.dirname, "../..");

const evaluate = async (source: string, result: string) =>
  new Function(`${(await compileModule(source, "/src/core/a.ts")).code}; return ${result};`)();

describe("the build's plain classes", () => {
  it("give an instance all of its fields in the constructor, and keep their values", async () => {
    const source = `const limit = 7;
      class Queue {
        readonly name: string;
        #limit = limit;
        #last!: number;
        next?: Queue;
        constructor(name: string, limit: number) { this.name = name + limit + "#limit"; }
        get #room(): number { return this.#limit - 1; }
        room(): number { return this.#room; }
      }`;
    const queue = await evaluate(source, 'new Queue("a", 1)');
    expect({ ...queue }).toStrictEqual({ $limit: 7, $last: undefined, next: undefined, name: "a1#limit" });
    expect(queue.room()).toBe(6);
  });

  it("keep the private names of a derived class apart from those of its base", async () => {
    const source = `class Base { #id = 1; base() { return this.#id; } }
      class Derived extends Base { #id = 2; own() { return this.#id; } }`;
    const derived = await evaluate(source, "new Derived()");
    expect([derived.base(), derived.own()]).toEqual([1, 2]);
  });

  it("are the classes that the tests run", () => {
    expect(Object.keys(new Fifo())).toContainEqual(expect.stringMatching(/^\$/));
  });

  it("keep the line numbers of the source", () => {
    expect(withPlainClasses("class A {\n a?: {\n b: 1;\n };\n last = 1 }").split("\n")[4]).toContain("last");
  });

  it("reject a brand check, which an ordinary name cannot answer", () => {
    expect(() => withPlainClasses("class A { #a = 1; static is(o: object) { return #a in o; } }")).toThrow(
      /needs a private name/,
    );
  });

  it("reveal the private fields of no public class but the codecs", () => {
    const reports = readdirSync(join(ROOT, "api")).filter((name) => name.endsWith(".api.md"));
    const api = reports.map((name) => readFileSync(join(ROOT, "api", name), "utf8")).join("\n");
    const revealed = readdirSync(join(ROOT, "src"), { recursive: true, encoding: "utf8" })
      .map((name) => join(ROOT, "src", name))
      .filter((file) => isOnRequestPath(file))
      .flatMap((file) => [
        ...readFileSync(file, "utf8").matchAll(/^export class (\w+)[^\n]*(?<!\})\n(?:(?!^}).)*?#\w/gms),
      ])
      .map(([, name]) => name)
      .filter((name) => new RegExp(`class ${name}\\b`).test(api));
    expect(revealed.sort()).toEqual(["FrameReader", "JuteReader", "JuteWriter"]);
  });
});
