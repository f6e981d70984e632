import {
  type Issue,
  integer,
  isBytes,
  isText,
  listOf,
  mustBe,
  parts,
  Schema,
  string,
} from "../base/arguments/index.ts";
import { validatePath } from "./path.ts";
import type { ACL } from "./records/data.ts";

const INT_MIN = -0x8000_0000;
const INT_MAX = 0x7fff_ffff;

function pathKind(expected: string, validate: (path: string) => string | undefined): Schema<string> {
  return new Schema<string>(expected, (value): Issue | undefined => {
    if (typeof value !== "string") return mustBe(expected, value);
    const reason = validate(value);
    return reason === undefined
      ? undefined
      : { at: "", problem: `must be ${expected}, not ${JSON.stringify(value)}: ${reason}` };
  });
}

/** Path of a znode. */
export const znodePath: Schema<string> = pathKind("a path such as /name/name", validatePath);

/** The path prefix of a sequential znode. The server appends a number, so it may end in `/`. */
export const sequentialPath: Schema<string> = pathKind("a path such as /name/name- or /name/", (path) =>
  validatePath(`${path}1`),
);

/** A znode's data: bytes, or a string that is sent as UTF-8. Null is distinct from empty data. */
export type Data = Uint8Array | string | null;

const DATA = "a Buffer, a Uint8Array or a string";

/** Data of a znode. Undefined is rejected, because it would erase the value. */
export const znodeData: Schema<Data> = new Schema<Data>(DATA, (value) => {
  if (isText(value) || value === null || isBytes(value)) return undefined;
  const issue = mustBe(DATA, value);
  return value === undefined ? { ...issue, problem: `${issue.problem}: pass "" for empty data` } : issue;
});

/** An expected version, where -1 matches any. Other negative values are valid: versions wrap after 2^31 changes. */
export const version: Schema<number> = integer({ from: INT_MIN, to: INT_MAX });

/** The entries of an ACL. Only their shape is checked here; the server decides whether an id suits its scheme. */
export const aclEntries: Schema<readonly ACL[]> = listOf(
  parts({
    perms: integer({ from: INT_MIN, to: INT_MAX }).required(),
    id: parts({ scheme: string.orNull().required(), id: string.orNull().required() }).required(),
  }),
  "entries { perms, id: { scheme, id } }",
);
