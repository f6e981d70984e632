import {
  checkNoSurplus,
  type Fields,
  type Issue,
  listOf,
  mustBe,
  type Options,
  type OptionsOf,
  oneOf,
  options,
  Schema,
  string,
} from "../base/arguments/index.ts";
import { SYNONYMS } from "../base/arguments/synonyms.ts";
import { type Data, znodeData, znodePath } from "../protocol/argument-schemas.ts";
import { expectedVersion, ZNODE } from "./call-options.ts";
import { creationIssue } from "./create-flags.ts";

const CREATE_OPTIONS = options({
  ...ZNODE.fields,
  /**
   * "pathAndStat" also returns the Stat of the new znode, by sending create2. Do not use it with Apache 3.8.0 or 3.8.1:
   * when they follow a newer leader, they log the operation but do not apply it. Default: "path".
   */
  result: oneOf("path", "pathAndStat").default("path"),
});
/** Options for `op.create`. The defaults are the same as for `Client.create`. */
export interface CreateOpOptions extends OptionsOf<typeof CREATE_OPTIONS> {}

const VERSION_OPTIONS = options({
  /** The version that the znode must have. Default: any. */
  version: expectedVersion,
});
/** Options for `op.set`, `op.delete` and `op.check`. */
export interface VersionOpOptions extends OptionsOf<typeof VERSION_OPTIONS> {}

const CREATE = options({
  /** The type of the operation. */
  type: oneOf("create").required(),
  /** The path of the znode, relative to the chroot. */
  path: string.required(),
  ...CREATE_OPTIONS.fields,
});
/** Creates a znode. */
export interface CreateOp extends OptionsOf<typeof CREATE> {}

const SET = options({
  /** The type of the operation. */
  type: oneOf("set").required(),
  /** The path of the znode. */
  path: znodePath.required(),
  /** The new data. */
  data: znodeData.required(),
  ...VERSION_OPTIONS.fields,
});
/** Replaces a znode's data. */
export interface SetOp extends OptionsOf<typeof SET> {}

const DELETE = options({
  /** The type of the operation. */
  type: oneOf("delete").required(),
  /** The path of the znode. */
  path: znodePath.required(),
  ...VERSION_OPTIONS.fields,
});
/** Deletes a znode without children. */
export interface DeleteOp extends OptionsOf<typeof DELETE> {}

const CHECK = options({
  /** The type of the operation. */
  type: oneOf("check").required(),
  /** The path of the znode. */
  path: znodePath.required(),
  ...VERSION_OPTIONS.fields,
});
/** Fails the multi unless the znode exists and has the given version. */
export interface CheckOp extends OptionsOf<typeof CHECK> {}

const GET = options({
  /** The type of the operation. */
  type: oneOf("get").required(),
  /** The path of the znode. */
  path: znodePath.required(),
});
/** Reads data in a multiRead. */
export interface GetOp extends OptionsOf<typeof GET> {}

const CHILDREN = options({
  /** The type of the operation. */
  type: oneOf("children").required(),
  /** The path of the znode. */
  path: znodePath.required(),
});
/** Reads the names of the children in a multiRead. */
export interface ChildrenOp extends OptionsOf<typeof CHILDREN> {}

/** An operation that `multi` accepts. */
export type WriteOp = CreateOp | SetOp | DeleteOp | CheckOp;
/** An operation that `multiRead` accepts. */
export type ReadOp = GetOp | ChildrenOp;

/** Builders for the operations of `multi` and `multiRead`. Paths and data are validated by those calls. */
export const op = {
  create(path: string, options: CreateOpOptions = {}): CreateOp {
    checkNoSurplus("op.create", arguments, 2);
    return { type: "create", path, ...CREATE_OPTIONS.pick(options, "op.create") };
  },
  set(path: string, data: Data, options: VersionOpOptions = {}): SetOp {
    checkNoSurplus("op.set", arguments, 3);
    return { type: "set", path, data, ...VERSION_OPTIONS.pick(options, "op.set") };
  },
  delete(path: string, options: VersionOpOptions = {}): DeleteOp {
    checkNoSurplus("op.delete", arguments, 2);
    return { type: "delete", path, ...VERSION_OPTIONS.pick(options, "op.delete") };
  },
  /** Fails the multi unless the znode exists and, where one is given, has this version. */
  check(path: string, options: VersionOpOptions = {}): CheckOp {
    checkNoSurplus("op.check", arguments, 2);
    return { type: "check", path, ...VERSION_OPTIONS.pick(options, "op.check") };
  },
  get(path: string): GetOp {
    checkNoReadOptions("op.get", arguments[1]);
    return { type: "get", path };
  },
  children(path: string): ChildrenOp {
    checkNoReadOptions("op.children", arguments[1]);
    return { type: "children", path };
  },
} as const;

const NO_OPTIONS = options({});

/** A multiRead cannot set a watch. A number is the index that `paths.map(op.get)` passes. */
function checkNoReadOptions(call: string, second: unknown): void {
  if (typeof second !== "number") NO_OPTIONS.validate(second, call);
}

const WRITE_KINDS = { create: CREATE, set: SET, delete: DELETE, check: CHECK } as const;

export const WRITES: Schema<readonly WriteOp[]> = operations(
  "multi",
  WRITE_KINDS,
  "made with op.create, op.set, op.delete or op.check",
  { types: ["get", "children"], home: "multiRead" },
);
export const READS: Schema<readonly ReadOp[]> = operations(
  "multiRead",
  { get: GET, children: CHILDREN },
  "made with op.get or op.children",
  { types: ["create", "set", "delete", "check"], home: "multi" },
);

/** Returns a valid operation as `op` builds it. One that was written by hand may have other libraries' option names. */
export function normalized(operation: WriteOp): WriteOp {
  return WRITE_KINDS[operation.type].validate(operation, "multi") as WriteOp;
}

function operations<T>(
  call: string,
  descriptions: Readonly<Record<string, Options<Fields>>>,
  expected: string,
  others: { readonly types: readonly unknown[]; readonly home: string },
): Schema<readonly T[]> {
  const known = new Map(Object.entries(descriptions));
  const type = oneOf(...known.keys());
  const operation = new Schema<T>(expected, (value): Issue | undefined => {
    if (typeof value !== "object" || value === null) return mustBe(expected, value);
    const provided = value as Partial<CreateOp>;
    const description = known.get(provided.type as string);
    if (others.types.includes(provided.type))
      return { at: "", problem: `must be ${expected}; op.${provided.type} belongs to ${others.home}` };
    if (description === undefined) return { ...type.issueOf(provided.type)!, at: ".type" };
    const issue = description.issueOf(value);
    if (issue !== undefined && !SYNONYMS.some(([name]) => name in value)) return issue;
    // Only `pick` translates synonyms. It throws if the operation is invalid all the same.
    const { path, mode, ttlMs } =
      issue === undefined ? provided : (description.pick(value, call) as Partial<CreateOp>);
    return description === (CREATE as unknown) ? creationIssue(path, mode, ttlMs) : undefined;
  });
  return listOf(operation, "operations");
}
