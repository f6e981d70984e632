import { expect, test } from "vitest";
import { leadersOf, mergedTraffic, NO_ACCESS, visibleTraffic } from "../../../src/admin/top-traffic.ts";

const ROW = {
  requests: 1,
  bytes: 10,
  time_ms: 100,
  address: "a",
  identity: "ann",
  path: "/a",
  code: "NONODE",
  rule: "r",
  session: "0x1",
  port: 1,
};
const trafficOf = (rows: (typeof ROW)[]) => ({
  window_ms: 1,
  total: ROW,
  clients: rows,
  sessions: rows,
  paths: rows,
  errors: rows,
  error_paths: rows,
  error_clients: rows,
  limited: rows,
});

test.each([
  ["clients", ["address", "identity"]],
  ["paths", ["path"]],
  ["errors", ["code"]],
  ["error_paths", ["code", "path"]],
  ["error_clients", ["address", "identity", "code"]],
  ["limited", ["address", "identity", "rule"]],
] as const)("%s are added up by %j before the top ones are chosen", (list, labels) => {
  for (const label of ["address", "identity", "code", "path", "rule"]) {
    const traffic = trafficOf([{ ...ROW, [label]: "other" }, ROW, ROW, ROW]);
    const counts = labels.some((each) => each === label) ? [3, 1] : [4];
    const rows = counts.map((requests) => ({ requests, bytes: 10 * requests, time_ms: 100 * requests }));
    expect(mergedTraffic(traffic, 2)[list], label).toMatchObject(rows);
    expect(mergedTraffic(traffic, 1)[list], label).toMatchObject(list === "errors" ? rows : [rows[0]]);
  }
});

test("the leader by each measure is listed, in the order of time", () => {
  const rows = [
    ROW,
    { ...ROW, requests: 9, time_ms: 1 },
    { ...ROW, bytes: 99, time_ms: 2 },
    { ...ROW, time_ms: 999 },
  ];
  expect(leadersOf(rows, 1)).toEqual(rows.slice(1).reverse());
});

test("hidden names are in no list, and their requests still count", () => {
  const rows = ["x", "y"].map((name) => ({
    ...ROW,
    identity: name,
    path: `/${name}`,
    private_paths: ["/p"],
  }));
  const { clients, sessions, error_clients, limited, paths, error_paths } = visibleTraffic(
    trafficOf(rows),
    NO_ACCESS,
    1,
  );
  for (const list of [clients, sessions, error_clients, limited]) {
    expect(list).toMatchObject([{ identity: "", requests: list === sessions ? 1 : 2 }]);
    expect(list[0]).not.toHaveProperty("private_paths");
  }
  for (const list of [paths, error_paths]) expect(list).toMatchObject([{ path: "/", requests: 2 }]);
});

test("a path below a missing parent is shown only for NONODE", () => {
  const view = {
    ...NO_ACCESS,
    visiblePath: (path: string, isMissingOpen: boolean) => (isMissingOpen ? path : "/"),
  };
  expect(visibleTraffic(trafficOf([ROW, { ...ROW, code: "NOAUTH" }]), view, 5)).toMatchObject({
    paths: [{ path: "/" }],
    error_paths: [{ path: "/a" }, { path: "/" }],
  });
});
