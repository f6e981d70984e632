import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { REPOSITORY } from "../../../support/repository/root.ts";

const { newInternalMembers, withoutUnpublished } = await import(
  join(REPOSITORY, "scripts/build/internal-members.mjs")
);

const stored = readFileSync(join(REPOSITORY, "api/server.api.md"), "utf8");
const withMember = (owner: RegExp, member: string) => stored.replace(owner, `$&\n    ${member}`);

test.each(["added(): void;", "readonly added: number;", "get added(): number;", "static added?: string;"])(
  "reports `%s` in an internal class",
  (member) => {
    const report = withMember(/^class ClientConnection .*/m, member);
    expect(newInternalMembers(stored, report)).toEqual(["ClientConnection.added"]);
  },
);

test("reports an internal class that becomes reachable", () => {
  expect(newInternalMembers(stored, `${stored}\nclass Added {\n    run(): void;\n}\n`)).toEqual([
    "Added.run",
  ]);
});

test("allows a new member of an exported class", () => {
  const report = withMember(/^export class .*/m, "added(): void;");
  expect(report).not.toBe(stored);
  expect(newInternalMembers(stored, report)).toEqual([]);
});

test("removes the unpublished members of a declaration, and keeps the others", () => {
  const kept = ["export declare class A {", "    /** @internal */", "    first(): void;"];
  const unpublished = [
    "    /** One line. @unpublished */",
    "    second: number;",
    "    /**",
    "     * @unpublished",
    "     */",
    "    third(options: {",
    "        /** A field. */",
    "        size: number;",
    "    }): void;",
  ];
  const rest = ["    last(): void;", "}", ""];
  expect(withoutUnpublished([...kept, ...unpublished, ...rest].join("\n"))).toBe(
    [...kept, ...rest].join("\n"),
  );
});
