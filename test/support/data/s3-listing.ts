import type { S3Responses } from "../../../src/backup/locations/s3-client.ts";
import { S3Store } from "../../../src/backup/locations/s3-store.ts";
import type { StoredPart } from "../../../src/backup/locations/store.ts";
import { override } from "../override.ts";
import { Bucket } from "./bucket.ts";

/** A page of a listing, as the official client decodes it. */
export type Page = S3Responses["listObjectsV2"];

/** The valid name of a part. */
export const PART = "00000003-9f2c41d7-00000002-5be0a1c4.zkbackup";

/** Lists `s3://bucket/zk` of a store that answers with `pages`, and then with the same pages again. */
export function listPages(pages: readonly Page[]): Promise<StoredPart[]> {
  let calls = 0;
  const client = override(new Bucket(), { listObjectsV2: async () => pages[calls++ % pages.length]! });
  return new S3Store("s3://bucket/zk", undefined, () => client).list();
}
