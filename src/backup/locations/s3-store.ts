import { createHash, getFips } from "node:crypto";
import { BackupRejectedError, isRejection } from "../backup-rejected-error.ts";
import { ByteStream, type Chunks } from "../format/byte-stream.ts";
import { isPartName } from "../format/part-name.ts";
import { createS3Client, type S3Calls, type S3Client, type S3Responses } from "./s3-client.ts";
import { download } from "./s3-download.ts";
import { s3Failure } from "./s3-errors.ts";
import type { BackupStore, StoredPart } from "./store.ts";

/** S3 takes 10,000 pieces for one object, so a part can have 78 GiB. */
const PIECE_BYTES = 8 * 1024 * 1024;

type CallInput = { readonly Key?: string; readonly [field: string]: unknown };

/** Keeps each part as an object. S3 shows an object only when its upload is complete. */
export class S3Store implements BackupStore {
  readonly location: string;
  readonly #bucket: string;
  readonly #prefix: string;
  readonly #client: S3Client;
  readonly #closed = new AbortController();

  /** @param url `s3://bucket` or `s3://bucket/prefix` */
  constructor(
    url: string,
    endpoint: string | undefined,
    createClient: typeof createS3Client = createS3Client,
  ) {
    const [bucket, ...folders] = url.split("/").slice(2).filter(Boolean);
    if (bucket === undefined)
      throw new BackupRejectedError("usage", `"${url}" has no bucket: write s3://bucket/prefix`);
    this.#bucket = bucket;
    this.#prefix = folders.map((folder) => `${folder}/`).join("");
    this.location = `s3://${bucket}/${this.#prefix}`;
    this.#client = createClient(endpoint);
  }

  where(name: string): string {
    return this.location + name;
  }

  async list(): Promise<StoredPart[]> {
    const parts: StoredPart[] = [];
    const tokens = new Set<string | undefined>();
    let token: string | undefined;
    do {
      const page = await this.#call("listObjectsV2", {
        Prefix: this.#prefix,
        Delimiter: "/",
        ContinuationToken: token,
      });
      for (const part of this.#partsIn(page)) parts.push(part);
      token = page.NextContinuationToken;
      // The newest parts come last, so a restore from an incomplete listing would silently take an old backup.
      if (page.IsTruncated && !token) throw this.#badListing("is incomplete and names no next page");
      if (tokens.has(token)) throw this.#badListing("repeats a page");
      tokens.add(token);
    } while (token);
    return parts;
  }

  async names(): Promise<string[]> {
    return (await this.list()).map(({ name }) => name);
  }

  async *read(name: string, bytesMax?: number): Chunks {
    if (bytesMax === 0) return;
    const get = (input: object) => this.#call("getObject", { Key: this.#prefix + name, ...input });
    yield* download({ where: this.where(name), get, signal: this.#closed.signal }, bytesMax);
  }

  async write(name: string, chunks: Chunks): Promise<void> {
    const key = this.#prefix + name;
    const stream = new ByteStream(chunks);
    try {
      const first = await stream.take(PIECE_BYTES);
      if (first.length < PIECE_BYTES) await this.#call("putObject", { Key: key, ...bodyOf(first) });
      else await this.#writeInPieces(key, first, stream);
    } finally {
      await stream.close();
    }
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names)
      await this.#call("deleteObject", { Key: this.#prefix + name }).catch((error: unknown) => {
        if (!isRejection(error, "missing")) throw error;
      });
  }

  close(): void {
    this.#closed.abort();
    this.#client.destroy();
  }

  *#partsIn({ Contents = [] }: S3Responses["listObjectsV2"]): Iterable<StoredPart> {
    for (const { Key, Size = -1 } of Contents) {
      if (Key === undefined) throw this.#badListing("has an object without a key");
      const name = Key.slice(this.#prefix.length);
      if (!Key.startsWith(this.#prefix) || !isPartName(name)) continue;
      if (!Number.isSafeInteger(Size) || Size < 0) throw this.#badListing(`has no valid size for ${name}`);
      yield { name, bytes: Size };
    }
  }

  async #writeInPieces(key: string, first: Uint8Array, rest: ByteStream): Promise<void> {
    const { UploadId } = await this.#call("createMultipartUpload", { Key: key });
    const upload = { Key: key, UploadId };
    const pieces: object[] = [];
    try {
      for (let piece = first; piece.length > 0; piece = await rest.take(PIECE_BYTES)) {
        const number = pieces.length + 1;
        const { ETag } = await this.#call("uploadPart", { ...upload, PartNumber: number, ...bodyOf(piece) });
        pieces.push({ ETag, PartNumber: number });
      }
      await this.#call("completeMultipartUpload", { ...upload, MultipartUpload: { Parts: pieces } });
    } catch (error) {
      await this.#call("abortMultipartUpload", upload).catch(() => undefined);
      throw error;
    }
  }

  async #call<Call extends keyof S3Responses>(call: Call, input: CallInput): Promise<S3Responses[Call]> {
    const calls: S3Calls = this.#client;
    try {
      return await calls[call]({ Bucket: this.#bucket, ...input }, { abortSignal: this.#closed.signal });
    } catch (error) {
      throw s3Failure(input.Key ? `s3://${this.#bucket}/${input.Key}` : this.location, call, error);
    }
  }

  #badListing(detail: string): BackupRejectedError {
    const advice = "Check the endpoint, and that the store supports ListObjectsV2";
    return new BackupRejectedError("unreachable", `${this.location}: the listing ${detail}. ${advice}`);
  }
}

/** A bucket with Object Lock rejects uploads without a checksum. Every store knows MD5, but FIPS mode has none. */
function bodyOf(bytes: Uint8Array): { Body: Uint8Array; ContentMD5?: string } {
  return { Body: bytes, ...(!getFips() && { ContentMD5: createHash("md5").update(bytes).digest("base64") }) };
}
