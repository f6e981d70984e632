import { OPEN_ACL } from "../../src/client/acl.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import { OpCode } from "../../src/protocol/opcode.ts";
import {
  CreateRequest,
  GetDataRequest,
  GetDataResponse,
  SetDataRequest,
} from "../../src/protocol/records/proto.ts";
import { type FeatureContext, pick } from "../features/feature.ts";
import type { LibraryClient } from "./library-client.ts";

const THINK_MS = 300;
const SHARED = "/shared";
const EPHEMERAL_SEQUENTIAL = 3;
const VALUE_BYTES = 12_000;
/** The long name lets a few hundred requests fill the buffers towards the server. */
const VALUE_PATHS = ["/value", `/value-${"x".repeat(3000)}`];
/** The largest exceeds a send buffer and the server's output limit together. */
const LOAD_SIZES = [20, 150, 300, 600];

/** A program that holds a lock, writes, watches and loads a cache. It reports its results to the checkers. */
export class Application {
  readonly client: LibraryClient;
  readonly #context: FeatureContext;
  readonly #name: string;
  readonly #path: string;
  #lockedBy: string | undefined;
  #sequence = 0;

  constructor(context: FeatureContext, client: LibraryClient) {
    this.client = client;
    this.#context = context;
    this.#name = client.options.name;
    this.#path = `/${this.#name}`;
    client.onConnected = () => this.write();
    this.#actLater();
  }

  write(): void {
    const client = this.#name;
    const path = this.#path;
    const data = `${client}:${++this.#sequence}`;
    const request = { path, data: Buffer.from(data), version: -1 };
    this.client.call(OpCode.setData, SetDataRequest, request, ({ err, zxid }) => {
      if (err === ErrorCode.OK) this.#context.world.see({ kind: "acknowledged", client, zxid, path, data });
    });
  }

  /** Pipelines large reads. In half of the loads, writes and watches stand between them. */
  loadCache(): void {
    const { rng, count, logEvent } = this.#context;
    const path = VALUE_PATHS[rng.below(4) === 0 ? 1 : 0]!;
    const size = pick(LOAD_SIZES, rng)!;
    const isMixed = rng.below(2) === 0;
    logEvent(this.#name, `reads ${size} values, whose path has ${path.length} bytes`);
    for (let left = size; left > 0; left--) {
      const replied = left === 1 ? () => count("caches loaded") : undefined;
      this.client.call(OpCode.getData, GetDataRequest, { path, watch: false }, replied);
      if (isMixed && rng.below(32) === 0) this.#smallCall();
    }
  }

  #actLater(): void {
    this.client.process.after(this.#context.rng.below(THINK_MS), () => {
      if (this.client.pendingCalls === 0) this.#act();
      this.#actLater();
    });
  }

  #act(): void {
    const { session } = this.client;
    if (session === undefined || session !== this.#lockedBy) this.#prepare();
    else if (this.#context.rng.below(24) === 0) this.loadCache();
    else this.#smallCall();
  }

  #prepare(): void {
    const create = (path: string, bytes: number, flags: number): void => {
      const request = { path, data: new Uint8Array(bytes), acl: [...OPEN_ACL], flags };
      this.client.call(OpCode.create, CreateRequest, request, ({ err }) => {
        if (err === ErrorCode.OK && flags !== 0) this.#lockedBy = this.client.session;
      });
    };
    const isMissing = (path: string): boolean => this.#context.world.expected.tree.lookup(path) < 0;
    for (const path of VALUE_PATHS.filter(isMissing)) create(path, VALUE_BYTES, 0);
    if (isMissing(this.#path)) create(this.#path, 0, 0);
    create("/lock-", 0, EPHEMERAL_SEQUENTIAL);
  }

  #smallCall(): void {
    const choice = this.#context.rng.below(5);
    if (choice < 2) this.write();
    else this.#read(choice === 2 ? this.#path : SHARED, choice === 4);
  }

  #read(path: string, watch: boolean): void {
    this.client.call(OpCode.getData, GetDataRequest, { path, watch }, ({ err }, body) => {
      if (err !== ErrorCode.OK) return;
      if (watch) this.client.watches.add(path);
      const { mzxid } = GetDataResponse.read(body).stat;
      this.#context.world.see({ kind: watch ? "watched" : "read", client: this.#name, path, mzxid });
    });
  }
}
