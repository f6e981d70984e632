import { expect, test } from "vitest";
import { formatAddress, parseServerList } from "../../../src/client/connect-string.ts";
import { connect } from "../../../src/client/index.ts";
import { startTestServer } from "../../../src/testing/index.ts";

test.each([
  ["A", "a:2281,b:2381", "a:2281"],
  ["a:2181", "a:2281", "a:2181"],
  ["c", "a:2281", "c:2181"],
  ["a", "a:1,a:2", "a:1,a:2"],
  ["a", "a:2181,a:2182", "a:2181"],
  ["::1,[::2]", "[::1]:1,[::2]:2", "[::1]:1,[::2]:2"],
])("the preference %s among %s means %s", (preferred, listed, expected) => {
  expect(parseServerList(preferred, parseServerList(listed)).map(formatAddress).join()).toBe(expected);
});

test("a client rejects a preferred server that its connect string lacks", async () => {
  await using own = await startTestServer();
  await using other = await startTestServer();
  await (await connect(own.connectString, { preferredServers: own.connectString })).close();
  await expect(connect(own.connectString, { preferredServers: other.connectString })).rejects.toMatchObject({
    name: "MisuseError",
    message: expect.stringContaining(`${other.connectString}, which the connect string lacks`),
  });
});
