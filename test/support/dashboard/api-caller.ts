import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest, type RequestOptions } from "node:https";
import { text } from "node:stream/consumers";
import { type Pieces, type Responses, STREAM_END, TOKEN_HEADER } from "../../../src/dashboard/shared/api.ts";

/** Calls a dashboard on this machine as its pages do. A failure is thrown as `CODE: message`. */
export class DashboardCaller {
  readonly headers: Record<string, string>;
  readonly #options: RequestOptions;

  constructor(port: number, headers: Record<string, string> = {}, tls: RequestOptions = {}) {
    this.headers = { "content-type": "application/json", [TOKEN_HEADER]: "-", ...headers };
    this.#options = { host: "127.0.0.1", port, method: "POST", agent: false, ...tls };
  }

  /** Resolves when the response begins. */
  send(name: string, body: unknown): Promise<IncomingMessage> {
    const request = this.#options.ca === undefined ? httpRequest : httpsRequest;
    return new Promise((resolve, reject) => {
      request({ ...this.#options, path: `/api/${name}`, headers: this.headers }, resolve)
        .on("error", (cause) => reject(new Error(`${name} got no answer`, { cause })))
        .end(JSON.stringify(body));
    });
  }

  async call<Name extends keyof Responses>(name: Name, body: unknown = {}): Promise<Responses[Name]> {
    return (await this.#values(name, body))[0];
  }

  pieces<Name extends keyof Pieces>(name: Name, body: unknown): Promise<Pieces[Name][]> {
    return this.#values(name, body);
  }

  async signIn(credentials: object): Promise<Responses["about"]["operator"]> {
    this.headers[TOKEN_HEADER] = (await this.call("signIn", { scheme: "digest", ...credentials })).token;
    return (await this.call("about")).operator;
  }

  async #values(name: string, body: unknown) {
    const lines = (await text(await this.send(name, body)))
      .split("\n")
      .filter((line) => line !== "" && line !== STREAM_END && !line.startsWith('{"progress":'));
    return lines.map((line) => {
      const { value, error } = JSON.parse(line);
      if (error !== undefined) throw new Error(`${error.code}: ${error.message}`);
      return value;
    });
  }
}
