import { Buffer } from "node:buffer";
import { promisify } from "node:util";
import { deflateRaw, inflateRaw } from "node:zlib";
import { damaged } from "../backup-rejected-error.ts";
import { ByteStream, type Chunks, inPieces } from "./byte-stream.ts";
import { type BackupPassword, FrameSeal, PREAMBLE_BYTES, TAG_BYTES } from "./frame-seal.ts";
import { formatHeader, type PartHeader, parseHeader } from "./part-header.ts";

/** A server restores one frame per turn of its event loop, so this size bounds the delay for its clients. */
const CONTENT_BYTES = 64 * 1024;
const FRAME_BYTES_MAX = 2 * CONTENT_BYTES;

const compress = promisify(deflateRaw);
const expand = promisify(inflateRaw);

export type { PartHeader };

/** Yields the bytes of a part. */
export async function* encodePart(header: PartHeader, content: Chunks, password?: BackupPassword): Chunks {
  const seal = await FrameSeal.create(password);
  yield Buffer.concat([seal.preamble, seal.seal(Buffer.from(formatHeader(header)))]);
  for await (const piece of inPieces(content, CONTENT_BYTES))
    yield seal.seal(await compress(piece, { level: 1 }));
  // Without this empty frame, a part that is cut between two frames would look complete.
  yield seal.seal(Buffer.alloc(0));
}

/** Reads only the header of a part. @throws BackupRejectedError */
export async function decodeHeader(
  bytes: Chunks,
  where: string,
  password?: BackupPassword,
): Promise<PartHeader> {
  for await (const frame of frames(bytes, where, password)) return parseHeader(frame.toString(), where);
  throw damaged("broken", where, "it has no header");
}

/** Yields the content of a part. Each piece has been verified. @throws BackupRejectedError */
export async function* decodeContent(bytes: Chunks, where: string, password?: BackupPassword): Chunks {
  let isHeader = true;
  for await (const frame of frames(bytes, where, password)) {
    if (!isHeader) yield await expandFrame(frame, where);
    isHeader = false;
  }
}

function expandFrame(frame: Buffer, where: string): Promise<Buffer> {
  return expand(frame, { maxOutputLength: CONTENT_BYTES, chunkSize: FRAME_BYTES_MAX }).catch((error) => {
    throw damaged("broken", where, `a frame cannot be decompressed (${error.message})`);
  });
}

async function* frames(bytes: Chunks, where: string, password?: BackupPassword): AsyncGenerator<Buffer> {
  const stream = new ByteStream(bytes);
  try {
    const seal = await FrameSeal.read(await stream.take(PREAMBLE_BYTES), password, where);
    const next = () => readFrame(stream, seal, where);
    for (let frame = await next(); frame.length > 0; frame = await next()) yield frame;
    if ((await stream.take(1)).length > 0) throw damaged("broken", where, "bytes follow its last frame");
  } finally {
    await stream.close();
  }
}

async function readFrame(stream: ByteStream, seal: FrameSeal, where: string): Promise<Buffer> {
  const offset = stream.position;
  const take = async (length: number): Promise<Buffer> => {
    const taken = await stream.take(length);
    if (taken.length < length) throw damaged("cut", where, `it ends after ${stream.position} bytes`);
    return taken;
  };
  const length = (await take(4)).readUInt32BE();
  const body = length > FRAME_BYTES_MAX ? undefined : seal.open(await take(length), await take(TAG_BYTES));
  if (body === undefined) throw damaged("broken", where, `the frame at byte ${offset} has been changed`);
  return body;
}
