import { expect, test } from "vitest";
import {
  hasKnownHost,
  isLocal,
  isLocalBrowser,
  isLocalProgram,
} from "../../../../src/admin/http/request-origin.ts";
import { httpRequest } from "../../../support/admin/http-parts.ts";

const requestOf = (headers: object, fields: object = {}) =>
  httpRequest({
    socket: { remoteAddress: "::ffff:127.0.0.1" },
    httpVersion: "1.1",
    headers: { host: "localhost:8080", ...headers },
    ...fields,
  });

test.each<[object, object, boolean, boolean, boolean]>([
  [{}, {}, true, true, true],
  [{ origin: "http://[::1]:8080" }, {}, true, true, false],
  [{ "sec-fetch-site": "same-origin" }, {}, true, true, false],
  [{ origin: "http://localhost.example.com" }, {}, true, false, false],
  [{ "x-forwarded-proto": "https" }, {}, false, false, false],
  [{}, { httpVersion: "1.0" }, false, false, false],
  [{}, { socket: { remoteAddress: "192.0.2.1" } }, false, false, false],
  [{ host: "zk.example.com" }, {}, false, false, false],
  [{ forwarded: "x" }, {}, false, false, false],
  [{ "x-real-ip": "x" }, {}, false, false, false],
  [{ via: "x" }, {}, false, false, false],
])(
  "a request with %j and %j is local: %s, as a browser: %s, as a program: %s",
  (headers, fields, ...expected) => {
    expect(
      [isLocal, isLocalBrowser, isLocalProgram].map((check) => check(requestOf(headers, fields))),
    ).toEqual(expected);
  },
);

test("each allowed host is known, and no name that only contains one", () => {
  const hosts = ["a.example", "b.EXAMPLE.:80", "xa.example", "a.example.com", "192.0.2.1.example"];
  expect(hosts.filter((host) => hasKnownHost(requestOf({ host }), ["a.example", "B.example"]))).toEqual(
    hosts.slice(0, 2),
  );
});
