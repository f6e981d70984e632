import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { commandApp, successText } from "../../../support/admin/command-app.ts";
import { FakeAdminView } from "../../../support/admin/fake-admin-view.ts";

let view: FakeAdminView;
let app: Awaited<ReturnType<typeof commandApp>>;

beforeEach(async () => {
  view = new FakeAdminView();
  app = await commandApp(view);
});

afterEach(async () => {
  await app.close();
});

describe("transfer_leadership", () => {
  const post = (payload: string, query = "", headers: object = { authorization: "digest admin:s3cr3t" }) =>
    app.inject({
      method: "POST",
      url: `/commands/transfer_leadership${query}`,
      payload,
      headers: { ...headers },
    });

  it.each([
    ["", undefined],
    ['{"server_id": 2}', 2],
  ])("accepts the body %j", async (payload, id) => {
    expect((await post(payload)).json()).toMatchObject({
      outcome: "handedOver",
      leader_id: id ?? 1,
      error: null,
    });
    expect(view.calls).toEqual(["authorize 31 /", `transfer ${id}`, "audit transferLeadership true"]);
  });

  it.each([["2"], ["{"], ['{"id": 2}'], ['{"server_id": "2"}'], ['{"server_id": -1}'], ["", "?server_id=2"]])(
    "rejects %j %s",
    async (payload, query = "") => {
      expect((await post(payload, query)).statusCode).toBe(400);
      expect(view.calls).toEqual(["authorize 31 /", "audit transferLeadership false"]);
    },
  );

  it("denies a caller without permission, and audits that", async () => {
    expect((await post("", "", {})).statusCode).toBe(401);
    view.authorization = "unauthorized";
    expect((await post("")).statusCode).toBe(403);
    const denied = "audit transferLeadership false";
    expect(view.calls).toEqual([denied, "authorize 31 /", denied]);
  });
});

describe("shed_connections", () => {
  const post = (payload: string | undefined, authorization?: string) =>
    app.inject({
      method: "POST",
      url: "/commands/shed_connections",
      ...(payload === undefined ? {} : { payload }),
      headers: { "content-type": "application/json", ...(authorization ? { authorization } : {}) },
    });

  it("closes the requested percentage of connections", async () => {
    const response = await post('{"percentage":50}', "digest admin:secret");
    expect(response.statusCode).toBe(200);
    expect(response.body).toBe(
      successText(`"connections_shed" : 2,\n  "percentage_requested" : 50,`, "shed_connections"),
    );
    expect(view.calls).toEqual(["authorize 31 /", "shed 50"]);
    expect(view.caller).toEqual({ scheme: "digest", credential: "admin:secret", remoteHost: "127.0.0.1" });
  });

  it.each([
    ['"50"', 50],
    ['" 7.9 "', 7],
    ["7.9", 7],
    ['"all"', 0],
    ["null", 0],
    ["true", 1],
    ["[100]", 0],
  ])("reads the percentage %s as %d, as Apache does", async (written, percentage) => {
    const response = await post(`{"percentage":${written}}`, "ip");
    expect(response.json()).toMatchObject({ percentage_requested: percentage });
    expect(view.calls.slice(1)).toEqual(percentage === 0 ? [] : [`shed ${percentage}`]);
  });

  it.each([
    [undefined, "Missing required field: percentage"],
    ["{}", "Missing required field: percentage"],
    ["3", "Missing required field: percentage"],
    ['{"percentage":101}', "Percentage must be between 0 and 100"],
    ['{"percentage":-1}', "Percentage must be between 0 and 100"],
    ['{"percentage":"101"}', "Percentage must be between 0 and 100"],
  ])("rejects %j", async (payload, error) => {
    const response = await post(payload, "ip");
    expect(response.statusCode).toBe(400);
    expect(response.json()).toEqual({ error, command: "shed_connections" });
    expect(view.calls).toEqual(["authorize 31 /"]);
  });

  it("rejects a body that is not JSON", async () => {
    const response = await post("{", "ip");
    expect(response.statusCode).toBe(400);
    expect(response.json().error).toMatch(/^Invalid JSON or failed to read request body: /);
  });

  it.each([
    ["unauthenticated", "digest a:b", 401, "Not authenticated"],
    ["unauthorized", "digest a:b", 403, "Not authorized"],
    ["authorized", undefined, 401, "Auth info is missing for the command"],
    ["authorized", "digest a b", 401, "Not authenticated"],
  ] as const)("responds to a caller who is %s with %s", async (result, header, status, error) => {
    view.authorization = result;
    const response = await post('{"percentage":50}', header);
    expect(response.statusCode).toBe(status);
    expect(response.json()).toEqual({ command: "shed_connections", error });
    expect(view.calls).not.toContain("shed 50");
  });
});
