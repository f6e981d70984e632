import { BackupRejectedError, damaged } from "../backup-rejected-error.ts";

/** An error of the official client, or of the connection. */
interface S3Error extends NodeJS.ErrnoException {
  readonly $metadata?: { readonly httpStatusCode?: number };
}

/**
 * Explains a failed call, and distinguishes the problems of one object from those of the store.
 *
 * @param where the URL of the object, or of the location if the call names none
 */
export function s3Failure(where: string, call: string, error: unknown): BackupRejectedError {
  const { name, message, code, $metadata } = error as S3Error;
  const status = $metadata?.httpStatusCode ?? 0;
  const detail = `${name}: ${message || code}`;
  // Google's store also reports this for a deletion, for example if the request is repeated.
  if ((call === "getObject" || call === "deleteObject") && name === "NoSuchKey")
    return damaged("missing", where, "another process or a lifecycle rule has removed it");
  if (call === "getObject" && name === "InvalidObjectState") {
    const advice = "To use it, restore it from its storage class first";
    return new BackupRejectedError("archived", `${where} is archived (${detail}). ${advice}`);
  }
  if (call === "getObject" && status === 412) return objectReplaced(where);
  // Stores disagree on the status and the name with which they protect an object.
  if (call === "deleteObject" && [400, 403, 405, 409].includes(status)) {
    const advice = "Check Object Lock and the permission s3:DeleteObject";
    return new BackupRejectedError("denied", `${where} may not be removed (${detail}). ${advice}`);
  }
  const advice =
    "Check the bucket, the endpoint, AWS_REGION and the credentials. If the store accepts only BUCKET.HOST addresses, " +
    "set AWS_ENDPOINT_URL_S3 instead of --s3-endpoint or backup.s3.endpoint";
  return new BackupRejectedError("unreachable", `${where}: ${call} failed (${detail}). ${advice}`);
}

/** The error for a download that cannot be resumed, because the key now names another object. */
export function objectReplaced(where: string): BackupRejectedError {
  const advice = "Find out who else writes to this location, and try again";
  return new BackupRejectedError("unreachable", `${where} was replaced during its download. ${advice}`);
}
