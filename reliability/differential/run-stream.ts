import { until } from "../../test/support/until.ts";
import type { HandshakeOptions } from "../../test/support/wire/raw-connection.ts";
import * as wire from "../../test/support/wire/requests.ts";
import type { Deployment } from "./deployment.ts";
import {
  type Received,
  RecordingConnection,
  type SessionCredentials,
  TIMEOUT_MS,
} from "./recording-connection.ts";
import type { Stream, StreamAction, StreamRequest, StreamStep } from "./stream.ts";

/** What happened during one step, or during the preparation or the final inspection. */
export interface RecordedStep {
  readonly action: StreamAction | "prepares" | "inspects";
  readonly received: Received[];
  readonly startMs: number;
  readonly endMs: number;
  readonly lastZxid: bigint;
}

/** The preparation, the steps of the stream, the inspection of the tree, and the end of each remaining session. */
export type StreamRecording = readonly RecordedStep[];

const SET_WATCHES = [101, 105];
const EXPIRY_RETRY_MS = 500;
const FAILING_WRITE = wire.remove("/missing");
/** An upper bound on the zxids that a server can use for retries of one deletion before the wait times out. */
const DELETION_ZXIDS = 128;

/** Runs one stream on one deployment. */
class StreamRunner {
  readonly #deployment: Deployment;
  readonly #recording: RecordedStep[] = [];
  readonly #links = new Map<number, RecordingConnection>();
  #received: Received[] = [];
  #lastZxid = 0n;
  /** Menagerie reads its clock once per event-loop turn. A step's first turn starts after the ping before that step. */
  #lastPingMs = Date.now();

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async run(stream: Stream): Promise<StreamRecording> {
    await this.#record("prepares", () => this.#deployment.reset());
    for (const step of stream) await this.#record(step.action, () => this.#perform(step));
    await this.#record("inspects", () => this.#inspect());
    for (const client of [...this.#links.keys()]) {
      const step: StreamStep = { client, server: 0, action: "closes its session", requests: [] };
      await this.#record(step.action, () => this.#perform(step));
    }
    return this.#recording;
  }

  /** All servers catch up after each step, so what the next client sees does not depend on timing. */
  async #record(action: RecordedStep["action"], perform: () => Promise<unknown>): Promise<void> {
    const startMs = this.#lastPingMs;
    this.#received = [];
    try {
      await perform();
      this.#lastPingMs = Date.now();
      this.#lastZxid = await this.#deployment.settle();
    } catch (cause) {
      throw new Error(`Step ${this.#recording.length} (${action}) did not finish.`, { cause });
    }
    this.#recording.push({
      action,
      received: this.#received,
      startMs,
      endMs: Date.now(),
      lastZxid: this.#lastZxid,
    });
  }

  #open({ server }: StreamStep, options?: HandshakeOptions): Promise<RecordingConnection> {
    return RecordingConnection.open(this.#deployment.ports[server]!, options, (received) =>
      this.#received.push(received),
    );
  }

  /** Opens a connection for the client's session, or for a new session if it has none. */
  async #connect(step: StreamStep): Promise<RecordingConnection> {
    const link = await this.#open(step, this.#links.get(step.client)?.session);
    this.#links.set(step.client, link);
    this.#lastZxid = await this.#deployment.settle();
    return link;
  }

  async #perform(step: StreamStep): Promise<unknown> {
    const known = this.#links.get(step.client);
    const link = known?.isOpen ? known : await this.#connect(step);
    const requests = step.requests.map((request) => this.#withRealZxid(request));
    if (step.action === "sends") return link.exchange(requests);
    // The reply to a ping follows all pending events, which would otherwise be lost with the connection.
    await link.exchange([wire.ping]);
    switch (step.action) {
      case "is disconnected for":
        await link.exchange(requests);
        return link.awaitClose();
      case "garbles":
        return this.#garble(link, requests);
      case "outlives":
        return this.#outlive(link, requests);
      case "reconnects":
        await link.hangUp();
        return (await this.#connect(step)).exchange(requests);
      case "moves and leaves behind":
        await this.#connect(step);
        await link.exchange(requests);
        return link.hangUp();
      case "tries a wrong password":
        await link.hangUp();
        return this.#open(step, { ...link.session, password: Buffer.alloc(16, 1) });
      case "claims a future zxid":
        return this.#open(step, { ...link.session, lastZxidSeen: this.#lastZxid + 1n });
      case "closes its session":
        await link.exchange([wire.closeSession]);
        this.#links.delete(step.client);
        return link.awaitClose();
      case "lets its session expire":
        await link.hangUp();
        await this.#expire(step, link.session!);
        this.#links.delete(step.client);
        return this.#open(step, link.session);
    }
  }

  #withRealZxid(request: StreamRequest): StreamRequest {
    if (!SET_WATCHES.includes(request.op)) return request;
    const body = Buffer.from(request.body);
    body.writeBigInt64BE(this.#lastZxid - body.readBigInt64BE());
    return { ...request, body };
  }

  /** Apache uses no zxid for a write that it cannot decode. A failing write compensates, so that later zxids match. */
  async #garble(link: RecordingConnection, requests: readonly StreamRequest[]): Promise<void> {
    await link.exchange(requests);
    await this.#padTo(1);
  }

  /** Sends failing writes until this step has used `count` zxids. */
  async #padTo(count: number): Promise<void> {
    const used = Number((await this.#deployment.settle()) - this.#lastZxid);
    await this.#deployment.sendAll(Array.from({ length: count - used }, () => FAILING_WRITE));
  }

  async #outlive(link: RecordingConnection, requests: readonly StreamRequest[]): Promise<void> {
    await link.exchange(requests);
    await this.#deployment.settle();
    const isGone = async (): Promise<boolean> =>
      !(await this.#deployment.paths()).some((path) => path.endsWith("/brief"));
    await until("the deletion of a container or TTL znode", isGone, TIMEOUT_MS);
    // A slow server proposes the deletion more than once. This write queues behind all of those attempts.
    await this.#deployment.sendAll([FAILING_WRITE]);
    await this.#padTo(DELETION_ZXIDS);
  }

  /**
   * Resumes the session with a timeout of 1 ms, and waits for the txn that ends it. A follower may still report the old
   * timeout to the leader, so this is repeated until it works.
   */
  async #expire({ server }: StreamStep, session: SessionCredentials): Promise<void> {
    let retryAt = 0;
    const hasExpired = async (): Promise<boolean> => {
      if ((await this.#deployment.settle()) > this.#lastZxid) return true;
      if (performance.now() < retryAt) return false;
      await (
        await RecordingConnection.open(this.#deployment.ports[server]!, { ...session, timeoutMs: 1 })
      ).hangUp();
      retryAt = performance.now() + EXPIRY_RETRY_MS;
      return false;
    };
    await until("the expiry of a session", hasExpired, TIMEOUT_MS);
  }

  /** Reads the whole tree, to find effects that no request in the stream happened to observe. */
  async #inspect(): Promise<void> {
    const requests = (await this.#deployment.paths()).flatMap((path) => [
      wire.getData(path),
      wire.getAcl(path),
    ]);
    for (const [index, frame] of (await this.#deployment.sendAll(requests)).entries()) {
      // The super user's xids depend on how often it has polled.
      frame.writeInt32BE(index);
      this.#received.push({ kind: "reply", frame, request: requests[index]! });
    }
  }
}

/** Runs a stream on a cleared tree, and records everything that its clients receive. */
export function runStream(stream: Stream, deployment: Deployment): Promise<StreamRecording> {
  return new StreamRunner(deployment).run(stream);
}
