import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import type { S3Client } from "../../../src/backup/locations/s3-client.ts";
import { S3Store } from "../../../src/backup/locations/s3-store.ts";

interface Input {
  Key?: string;
  Body?: Buffer;
  ContentMD5?: string;
  Range?: string;
  IfMatch?: string;
}

/** The checksum of an upload, and the ETag of an object. */
export const md5 = (bytes: Buffer) => createHash("md5").update(bytes).digest("base64");

/** An error as the official client throws it. */
export const s3Error = (name: string, httpStatusCode: number) =>
  Object.assign(new Error("rejected"), { name, $metadata: { httpStatusCode } });

/** A bucket with Object Lock, as the official client presents it. */
export class Bucket implements S3Client {
  readonly objects = new Map<string, Buffer>();
  readonly getErrors = new Map<string, Error>();
  readonly locked = new Set<string>();
  readonly gets: Input[] = [];
  /** After how many bytes each of the next downloads breaks. */
  cuts: number[] = [];
  honoursRange = true;
  honoursIfMatch = true;
  #pieces: Buffer[] = [];
  readonly store: S3Store = new S3Store("s3://bucket", undefined, () => this);

  async listObjectsV2() {
    return { Contents: [...this.objects].map(([Key, { length }]) => ({ Key, Size: length })) };
  }

  async getObject(input: Input) {
    this.gets.push(input);
    if (this.getErrors.has(input.Key!)) throw this.getErrors.get(input.Key!);
    const object = this.objects.get(input.Key!)!;
    const ETag = md5(object);
    if (this.honoursIfMatch && (input.IfMatch ?? ETag) !== ETag) throw s3Error("PreconditionFailed", 412);
    const range = this.honoursRange ? /(\d+)-(\d+)?/.exec(input.Range ?? "") : null;
    const start = Number(range?.[1] ?? 0);
    const bytes = object.subarray(start, Number(range?.[2] ?? Infinity) + 1);
    const cut = this.cuts.shift();
    async function* body() {
      yield bytes.subarray(0, cut);
      if (cut !== undefined) throw new Error("aborted");
    }
    return {
      Body: Readable.from(body(), { highWaterMark: 0 }),
      ETag,
      ContentLength: bytes.length,
      ...(range && { ContentRange: `bytes ${start}-${start + bytes.length - 1}/${object.length}` }),
    };
  }

  async putObject(input: Input) {
    this.objects.set(input.Key!, this.#checked(input));
  }

  async createMultipartUpload() {
    return { UploadId: "upload" };
  }

  async uploadPart(input: Input) {
    return { ETag: String(this.#pieces.push(this.#checked(input))) };
  }

  async completeMultipartUpload({ Key }: Input) {
    this.objects.set(Key!, Buffer.concat(this.#pieces.splice(0)));
  }

  async abortMultipartUpload() {
    this.#pieces = [];
  }

  destroy(): void {}

  async deleteObject({ Key }: Input) {
    if (this.locked.has(Key!)) throw s3Error("AccessDenied", 403);
    this.objects.delete(Key!);
  }

  #checked({ Body, ContentMD5 }: Input): Buffer {
    if (Body === undefined || ContentMD5 !== md5(Body)) throw s3Error("InvalidRequest", 400);
    return Body;
  }
}
