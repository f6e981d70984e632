// Ensemble trackers such as Curator's watch `/zookeeper/config`, and replace their connect string with its client
// addresses. They would bypass the proxy, so they get the form of an ensemble whose client ports are not listed.
import { Buffer } from "node:buffer";
import { REPLY_HEADER_BYTES } from "../client/move/watch-effects.ts";
import { JuteWriter } from "../protocol/jute-writer.ts";
import { intAt } from "../protocol/move-wire.ts";
import { OpCode } from "../protocol/opcode.ts";
import { CONFIG_PATH } from "../protocol/path.ts";
import { Stat } from "../protocol/records/data.ts";

const XID_BYTES = 4;
const DATA_AT = REPLY_HEADER_BYTES + 4;
const STAT_DATA_LENGTH_AT = 52;
const CONFIG_WATCH = encodeConfigWatch();

function encodeConfigWatch(): Buffer {
  const writer = new JuteWriter(64);
  writer.writeInt(OpCode.getData);
  writer.writeString(CONFIG_PATH);
  writer.writeBoolean(true);
  return Buffer.from(writer.bytes());
}

/** Hides the client addresses from one connection. */
export class ConfigFilter {
  /** The xids of the pending reads with a watch. */
  readonly #xids: number[] = [];

  requested(request: Buffer): void {
    if (isConfigWatch(request)) this.#xids.push(intAt(request, 0));
  }

  filtered(reply: Buffer): Buffer {
    if (this.#xids.length === 0 || this.#xids[0] !== intAt(reply, 0)) return reply;
    this.#xids.shift();
    return withoutClientAddresses(reply);
  }
}

/** Whether a request reads the configuration with a watch. */
function isConfigWatch(request: Buffer): boolean {
  return request.length === XID_BYTES + CONFIG_WATCH.length && CONFIG_WATCH.compare(request, XID_BYTES) === 0;
}

/** Removes the client addresses from the reply to such a request. A reply without data is returned unchanged. */
function withoutClientAddresses(reply: Buffer): Buffer {
  const statAt = DATA_AT + intAt(reply, REPLY_HEADER_BYTES);
  if (statAt <= DATA_AT || statAt + Stat.bytesMin !== reply.length) return reply;
  const text = reply.toString("latin1", DATA_AT, statAt).replace(/^(server\.[^;\n]*);.*/gm, "$1");
  const filtered = Buffer.concat([
    reply.subarray(0, DATA_AT),
    Buffer.from(text, "latin1"),
    reply.subarray(statAt),
  ]);
  filtered.writeInt32BE(text.length, REPLY_HEADER_BYTES);
  filtered.writeInt32BE(text.length, DATA_AT + text.length + STAT_DATA_LENGTH_AT);
  return filtered;
}
