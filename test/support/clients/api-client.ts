import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { Ajv2020 } from "ajv/dist/2020.js";
import { expect } from "vitest";
import { OPEN_API } from "../../../src/http-api/open-api.ts";

const ajv = new Ajv2020({ strict: false, validateFormats: false, validateSchema: false }).addSchema(
  OPEN_API,
  "api",
);

/** Checks a value against the schema at a place in the OpenAPI description. */
export function expectDescribed(value: unknown, ...place: (string | number)[]): void {
  const pointer = place.map((name) => encodeURIComponent(String(name).replaceAll("/", "~1"))).join("/");
  const validate = ajv.getSchema(`api#/${pointer}`);
  expect(validate, place.join(" ")).toBeDefined();
  expect(validate!(value) || validate!.errors).toBe(true);
}

/**
 * Returns a function that calls the HTTP API. It validates every response and every accepted body against the
 * description.
 */
export function apiClient(port: number) {
  return async (line: string, body?: unknown, headers: Record<string, string> = {}) => {
    const [method, path] = line.split(" ") as [string, string];
    const sent = request({ host: "127.0.0.1", port, method, path, headers, agent: false });
    sent.end(typeof body === "string" ? body : JSON.stringify(body));
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const status = response.statusCode!;
    const answer = JSON.parse((await text(response)) || "{}");
    const route = path
      .replace(/\?.*/, "")
      .replace(/znodes\/.*/, "znodes/{path}")
      .replace(/leases\/.*/, "leases/{lease}");
    const operation = ["paths", route, method.toLowerCase()];
    const schema = ["content", "application/json", "schema"];
    if (status === 204) expect(OPEN_API).toHaveProperty([...operation, "responses", 204]);
    else expectDescribed(answer, ...operation, "responses", status, ...schema);
    if (status < 300 && typeof body === "object")
      expectDescribed(body, ...operation, "requestBody", ...schema);
    return { status, ...answer, ...answer.error };
  };
}
