import { aFunction, string } from "../../base/arguments/index.ts";
import { decodeJson, decodeText, decodeVerbatim, encodeJson, validate } from "../../base/values/codecs.ts";
import { updateValue } from "../../base/values/value-update.ts";
import { ANY_VERSION } from "../../protocol/any-version.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { CallContext } from "../call-context.ts";
import { VERSION, type VersionOptions, WATCHABLE, type WatchableOptions } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { dataBytes } from "../client-paths.ts";
import type { PathRequest } from "../path-request.ts";
import type { GetResult } from "../types.ts";
import { type CompareAndSet, compareAndSet } from "./compare-and-set.ts";
import {
  GET_JSON,
  type GetJsonOptions,
  UPDATE_JSON,
  UPDATE_TEXT,
  type UpdateJsonOptions,
  type UpdateOptions,
} from "./value-options.ts";

/** A znode's data as text or as a JSON value, with the Stat that belongs to it. */
export interface ValueResult<T> {
  /** The decoded data. */
  readonly value: T;
  /** The znode's Stat. Pass its `version` to a write to make the write conditional. */
  readonly stat: Stat;
}

/** Computes a znode's new value from its current one. It runs again after every conflict. */
export type Updater<T> = (current: T) => T | Promise<T>;

const GET_TEXT: PathRequest = { call: "getText", op: OpCode.getData, takes: WATCHABLE, table: "data" };
const GET_AS_JSON: PathRequest = { call: "getJson", op: OpCode.getData, takes: GET_JSON, table: "data" };
const SET_JSON: PathRequest = { call: "setJson", op: OpCode.setData, takes: VERSION, table: null };

export function getText(
  { dispatcher }: CallContext,
  path: string,
  options: WatchableOptions | undefined,
): Promise<ValueResult<string>> {
  const convert = ({ data, stat }: GetResult): ValueResult<string> => ({
    value: decodeText(path, data),
    stat,
  });
  // A read has no version (0), no data and no ACL (both null).
  return dispatcher.request(GET_TEXT, path, options, 0, null, null, convert);
}

export function getJson<T>(
  { dispatcher }: CallContext,
  path: string,
  options: GetJsonOptions<T> | undefined,
): Promise<ValueResult<T>> {
  const schema = options?.schema ?? undefined;
  const convert = ({ data, stat }: GetResult): ValueResult<T> | Promise<ValueResult<T>> => {
    const value = validate(path, decodeJson(path, data), schema);
    if (!(value instanceof Promise)) return { value, stat };
    return asCall("getJson", path, value).then((valid: T) => ({ value: valid, stat }));
  };
  return dispatcher.request(GET_AS_JSON, path, options, 0, null, null, convert);
}

export function setJson(
  { dispatcher }: CallContext,
  path: string,
  value: unknown,
  options: VersionOptions | undefined,
): Promise<Stat> {
  try {
    const data = dataBytes(encodeJson(value, "setJson"));
    return dispatcher.request(SET_JSON, path, options, options?.version ?? ANY_VERSION, data);
  } catch (error) {
    return Promise.reject(error);
  }
}

export async function updateText(
  context: CallContext,
  path: string,
  update: Updater<string>,
  options: UpdateOptions<string> | undefined,
): Promise<ValueResult<string>> {
  const { initial, ...limits } = UPDATE_TEXT.read(options, "updateText");
  checkUpdate("updateText", path, update);
  const next: CompareAndSet<string>["next"] = async (data) => {
    const value = await update(data === undefined ? initial! : decodeText(path, data));
    string.check(value, "updateText", "the result of update");
    return { value, text: value };
  };
  const mayCreate = initial !== undefined;
  return await compareAndSet(context, { ...limits, method: "updateText", path, mayCreate, next });
}

export async function updateJson<T>(
  context: CallContext,
  path: string,
  update: Updater<T>,
  options: UpdateJsonOptions<T> | undefined,
): Promise<ValueResult<T>> {
  const limits = UPDATE_JSON.read(options, "updateJson");
  const schema = options?.schema ?? undefined;
  // Kept as text, so that every attempt gets a copy which the updater may modify. JSON's null is a value too.
  const initial = options?.initial === undefined ? undefined : encodeJson(options.initial, "updateJson");
  checkUpdate("updateJson", path, update);
  const next: CompareAndSet<T>["next"] = async (data) => {
    const isInitial = initial !== undefined && (data?.length ?? 0) === 0;
    const json = isInitial ? dataBytes(initial) : (data ?? null);
    const { value, data: text } = await updateValue({
      path,
      current: await validate(path, decodeJson(path, json), schema),
      stored: decodeVerbatim(path, json),
      hasSchema: schema !== undefined,
      change: update,
      encode: (merged) => encodeJson(merged, "updateJson"),
      decode: (merged) => validate(path, JSON.parse(merged), schema),
    });
    return { value, text };
  };
  const mayCreate = initial !== undefined;
  return await compareAndSet(context, { ...limits, method: "updateJson", path, mayCreate, next });
}

function checkUpdate(method: string, path: string, update: unknown): void {
  znodePath.check(path, method, "path");
  aFunction.check(update, method, "update");
}
