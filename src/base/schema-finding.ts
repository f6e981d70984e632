/** Why a value and its JSON Schema do not go together. It quotes no value, because that may be a secret. */
export type SchemaFinding =
  | { readonly kind: "timeout" }
  | {
      readonly kind: "violation" | "unusable";
      readonly reason: string;
      /** The keys and indexes that lead to the fault: in the value for a violation, and otherwise in the schema. */
      readonly field?: readonly string[] | undefined;
    };
