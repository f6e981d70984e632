import { ZooKeeperError } from "../misuse-error.ts";
import { shareIdentity } from "../share-identity.ts";
import type { SchemaIssue } from "./standard-schema.ts";

/** A znode's data is not UTF-8 or not JSON, or a value does not match its schema. Nothing was written. */
export class InvalidDataError extends ZooKeeperError {
  static {
    shareIdentity(InvalidDataError, "InvalidDataError");
  }

  override readonly name = "InvalidDataError";
  /** The path that the caller passed. */
  readonly path: string;
  /** What the schema reported. Empty if the data could not be parsed. */
  readonly issues: readonly SchemaIssue[];

  constructor(message: string, path: string, issues: readonly SchemaIssue[] = [], cause?: unknown) {
    super(message, { retryable: false, outcome: "not-applied", cause });
    this.path = path;
    this.issues = issues;
  }
}
