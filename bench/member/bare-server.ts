// A program that shows what Node.js and mutual TLS alone cost. It reads as the server does, and answers each frame at
// once, without a tree, a log or peers. Its arguments are the PEM files of its key and of the CA, and its host. It prints its port.
import { readFileSync } from "node:fs";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { readDecrypted } from "../../src/transport/sockets/decrypted-reader.ts";
import { FrameSplitter } from "../load/frame-splitter.ts";

const GET_DATA = 4;
const VALUE_BYTES = 100;
const STAT_BYTES = 68;
/** The length, the xid, the zxid and the error code. */
const HEADER_BYTES = 20;
const HANDSHAKE_BYTES = 41;
/** The path of a leaf ends with its number. */
const LEAF_DIGITS = 7;

function newFrame(bytes: number): Buffer {
  const frame = Buffer.allocUnsafe(bytes).fill(0);
  frame.writeInt32BE(bytes - 4);
  return frame;
}

function handshakeReply(bytes: Buffer, at: number): Buffer {
  const reply = newFrame(HANDSHAKE_BYTES);
  // The timeout that the client asks for, the session's id, and the length of its password.
  bytes.copy(reply, 8, at + 16, at + 20);
  reply.writeBigInt64BE(1n, 12);
  reply.writeInt32BE(16, 20);
  return reply;
}

/** The generator verifies what it reads, so a leaf gets its value from the big tree. Other requests just succeed. */
function replyTo(bytes: Buffer, at: number, end: number): Buffer {
  const isRead = bytes.readInt32BE(at + 8) === GET_DATA;
  const reply = newFrame(HEADER_BYTES + (isRead ? 4 + VALUE_BYTES + STAT_BYTES : 0));
  bytes.copy(reply, 4, at + 4, at + 8);
  if (!isRead) return reply;
  reply.writeInt32BE(VALUE_BYTES, HEADER_BYTES);
  reply.writeInt32BE(Number(bytes.toString("latin1", end - 1 - LEAF_DIGITS, end - 1)), HEADER_BYTES + 4);
  return reply.fill("x", HEADER_BYTES + 8, HEADER_BYTES + 4 + VALUE_BYTES);
}

const [keyFile, caFile, host] = process.argv.slice(2) as [string, string, string];
const key = readFileSync(keyFile);
const options = { key, cert: key, ca: readFileSync(caFile), requestCert: true, noDelay: true };
const server = createServer(options, (socket) => {
  let isOpen = false;
  const frames = new FrameSplitter((bytes, at, end) => {
    socket.write(isOpen ? replyTo(bytes, at, end) : handshakeReply(bytes, at));
    isOpen = true;
  });
  socket.on("error", () => {});
  readDecrypted(socket, (chunk) => frames.push(chunk, chunk.length));
}).listen({ host, port: 0 }, () => console.log((server.address() as AddressInfo).port));
process.stdin.resume().on("end", () => process.exit());
