import { aFunction, string } from "../../base/arguments/index.ts";
import { decodeJson, decodeJsonExactly, decodeText, encodeJson, validate } from "../../base/values/codecs.ts";
import { ANY_VERSION } from "../../protocol/any-version.ts";
import { znodePath } from "../../protocol/argument-schemas.ts";
import { OpCode } from "../../protocol/opcode.ts";
import type { Stat } from "../../protocol/records/data.ts";
import type { CallDispatcher } from "../call-dispatcher.ts";
import { VERSION, type VersionOptions, WATCHABLE, type WatchableOptions } from "../call-options.ts";
import { asCall } from "../call-site.ts";
import { dataBytes } from "../client-paths.ts";
import type { ClientPorts } from "../client-ports.ts";
import type { PathRequest } from "../path-request.ts";
import type { GetResult } from "../types.ts";
import { type CompareAndSet, type CompareAndSetCalls, compareAndSet } from "./compare-and-set.ts";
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

/** The client's calls for text and JSON. */
export class ValueCalls {
  readonly #client: CompareAndSetCalls;
  readonly #dispatcher: CallDispatcher;
  readonly #ports: ClientPorts;
  readonly #deadlineMs: number;

  constructor(
    client: CompareAndSetCalls,
    dispatcher: CallDispatcher,
    ports: ClientPorts,
    deadlineMs: number,
  ) {
    this.#client = client;
    this.#dispatcher = dispatcher;
    this.#ports = ports;
    this.#deadlineMs = deadlineMs;
  }

  getText(path: string, options: WatchableOptions | undefined): Promise<ValueResult<string>> {
    const convert = ({ data, stat }: GetResult): ValueResult<string> => ({
      value: decodeText(path, data),
      stat,
    });
    return this.#dispatcher.request(GET_TEXT, path, options, 0, null, null, convert);
  }

  getJson<T>(path: string, options: GetJsonOptions<T> | undefined): Promise<ValueResult<T>> {
    const schema = options?.schema ?? undefined;
    const convert = ({ data, stat }: GetResult): ValueResult<T> | Promise<ValueResult<T>> => {
      const value = validate(path, decodeJson(path, data), schema);
      if (!(value instanceof Promise)) return { value, stat };
      return asCall("getJson", path, value).then((valid: T) => ({ value: valid, stat }));
    };
    return this.#dispatcher.request(GET_AS_JSON, path, options, 0, null, null, convert);
  }

  setJson(path: string, value: unknown, options: VersionOptions | undefined): Promise<Stat> {
    try {
      const data = dataBytes(encodeJson(value, "setJson"));
      return this.#dispatcher.request(SET_JSON, path, options, options?.version ?? ANY_VERSION, data);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  async updateText(
    path: string,
    update: Updater<string>,
    options: UpdateOptions<string> | undefined,
  ): Promise<ValueResult<string>> {
    const { initial, ...limits } = UPDATE_TEXT.read(options, "updateText");
    return await this.#update("updateText", path, update, limits, initial !== undefined, async (data) => {
      const value = await update(data === undefined ? initial! : decodeText(path, data));
      string.check(value, "updateText", "the result of update");
      return { value, text: value };
    });
  }

  async updateJson<T>(
    path: string,
    update: Updater<T>,
    options: UpdateJsonOptions<T> | undefined,
  ): Promise<ValueResult<T>> {
    const limits = UPDATE_JSON.read(options, "updateJson");
    const schema = options?.schema ?? undefined;
    // Kept as text, so that every attempt gets a copy which the updater may modify. JSON's null is a value too.
    const initial = options?.initial === undefined ? undefined : encodeJson(options.initial, "updateJson");
    return await this.#update("updateJson", path, update, limits, initial !== undefined, async (data) => {
      const isInitial = initial !== undefined && (data?.length ?? 0) === 0;
      const stored: unknown = isInitial ? JSON.parse(initial) : decodeJsonExactly(path, data ?? null);
      const text = encodeJson(await update(await validate(path, stored, schema)), "updateJson");
      // Validating the stored form ensures that the next read accepts it.
      return { value: await validate(path, JSON.parse(text), schema), text };
    });
  }

  #update<T>(
    method: string,
    path: string,
    update: unknown,
    {
      attemptsMax,
      signal,
      retry,
      deadlineMs = this.#deadlineMs,
    }: UpdateOptions<unknown> & { attemptsMax: number },
    mayCreate: boolean,
    next: CompareAndSet<T>["next"],
  ): Promise<ValueResult<T>> {
    znodePath.check(path, method, "path");
    aFunction.check(update, method, "update");
    return compareAndSet(this.#client, this.#ports, {
      method,
      path,
      next,
      mayCreate,
      attemptsMax,
      deadlineMs,
      signal,
      retry,
    });
  }
}
