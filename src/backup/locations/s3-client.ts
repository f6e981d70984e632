import { createRequire } from "node:module";
import type { Readable } from "node:stream";
import { ownFile } from "../../base/own-file.ts";
import { BackupRejectedError } from "../backup-rejected-error.ts";

const PACKAGE = "@aws-sdk/client-s3";
const CONNECT_TIMEOUT_MS = 10_000;
/** How long the store may be silent. */
export const IDLE_TIMEOUT_MS = 120_000;

/**
 * The calls that we make, with the fields of their responses that we read. The package is optional, as are its types.
 */
export interface S3Responses {
  listObjectsV2: {
    Contents?: { Key?: string; Size?: number }[];
    IsTruncated?: boolean;
    NextContinuationToken?: string;
  };
  getObject: { Body: Readable; ETag?: string; ContentLength?: number; ContentRange?: string };
  putObject: unknown;
  deleteObject: unknown;
  createMultipartUpload: { UploadId: string };
  uploadPart: { ETag: string };
  completeMultipartUpload: unknown;
  abortMultipartUpload: unknown;
}

/** The calls of the official client. */
export type S3Calls = {
  [Call in keyof S3Responses]: (input: object, options: object) => Promise<S3Responses[Call]>;
};

/** The official client. */
export type S3Client = S3Calls & { destroy(): void };

/** Creates a client, which finds its credentials and its region as every AWS program does. @throws BackupRejectedError */
export function createS3Client(endpoint: string | undefined): S3Client {
  if (endpoint !== undefined && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint))) {
    throw new BackupRejectedError(
      "usage",
      `The S3 endpoint must be a URL such as https://s3.example.com, not "${endpoint}"`,
    );
  }
  const { S3 } = loadPackage();
  return new S3({
    ...(endpoint !== undefined && { endpoint, forcePathStyle: true }),
    // Many compatible stores reject Amazon's newer checksums, so uploads carry Content-MD5 instead.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    requestHandler: { connectionTimeout: CONNECT_TIMEOUT_MS, socketTimeout: IDLE_TIMEOUT_MS },
  });
}

function loadPackage(): { S3: new (options: object) => S3Client } {
  try {
    return createRequire(ownFile())(PACKAGE);
  } catch (error) {
    const [detail] = (error as Error).message.split("\n");
    throw new BackupRejectedError(
      "usage",
      `S3 needs the optional package "${PACKAGE}", which cannot be loaded (${detail}). ` +
        `Install it beside menagerie: npm install ${PACKAGE} (with --global if menagerie is installed globally)`,
    );
  }
}
