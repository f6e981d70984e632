import { string } from "../../base/arguments/index.ts";
import { decodeBigintJson, decodeJson, decodeText, encodeJson } from "../../base/values/codecs.ts";
import { utf8 } from "./znode-path.ts";

/** Converts between a value and the bytes stored in a znode. */
export interface ValueCodec<T> {
  /** Encodes a value. If it throws, the call rejects with that error and nothing is written. */
  readonly encode: (value: T) => Uint8Array;
  /** Decodes a value. A cache or a configuration does not call it for an empty znode. */
  readonly decode: (data: Uint8Array) => T;
}

/** Stores strings as UTF-8, and reads them as `getText` does. */
export const textCodec: ValueCodec<string> = {
  encode(value) {
    string.check(value, "textCodec", "value");
    return utf8(value);
  },
  decode: (data) => decodeText("", data),
};

const JSON_CODEC: ValueCodec<unknown> = {
  encode: (value) => utf8(encodeJson(value, "jsonCodec")),
  decode: (data) => decodeJson("", data),
};

const BIGINT_JSON_CODEC: ValueCodec<unknown> = {
  encode: (value) => utf8(encodeJson(value, "bigintJsonCodec", { writesBigints: true })),
  decode: (data) => decodeBigintJson("", data),
};

/** Returns the codec that stores values as `setJson` does. `T` is not checked; use a `schema` for that. */
export function jsonCodec<T = unknown>(): ValueCodec<T> {
  return { ...JSON_CODEC } as ValueCodec<T>;
}

/** Like {@link jsonCodec}, but reads an integer from 2^53 on as a bigint, and writes a bigint as a JSON number. */
export function bigintJsonCodec<T = unknown>(): ValueCodec<T> {
  return { ...BIGINT_JSON_CODEC } as ValueCodec<T>;
}

/** Whether this is one of our JSON codecs, which can write the numbers of a stored value back verbatim. @internal */
export function isJsonCodec<T>({ encode, decode }: ValueCodec<T>): boolean {
  return [JSON_CODEC, BIGINT_JSON_CODEC].some((own) => own.encode === encode && own.decode === decode);
}
