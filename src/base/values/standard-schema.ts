import { type Schema, typed } from "../arguments/index.ts";

/**
 * A validator that implements version 1 of Standard Schema, as the schemas of Zod, Valibot and ArkType do. `Output` is
 * the type of a validated value.
 */
export interface StandardSchema<Output = unknown> {
  /** The interface that the standard defines. */
  readonly "~standard": {
    readonly version: 1;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

/** What a {@link StandardSchema} returns: the validated value, or the reasons why there is none. */
export type SchemaResult<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

/** One reason why a {@link StandardSchema} rejected a value. */
export interface SchemaIssue {
  /** The validator's own text. */
  readonly message: string;
  /** The keys that lead to the invalid part. */
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

export const aStandardSchema: Schema<StandardSchema> = typed(
  "a Standard Schema validator, such as one of Zod, Valibot or ArkType",
  (value) => typeof (value as Partial<StandardSchema> | null)?.["~standard"]?.validate === "function",
);
