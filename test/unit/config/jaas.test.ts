import { describe, expect, it } from "vitest";
import { parseJaas } from "../../../src/config/jaas.ts";

const DIGEST = "org.apache.zookeeper.server.auth.DigestLoginModule";

describe("a JAAS file", () => {
  it("has sections, login modules and options", () => {
    const text = `/* two
      sections */
      Server { ${DIGEST} required user_super="a b" user_bob="it's";  };
      Client {  // of the shell
        ${DIGEST} required
          username="bob"
          password="q\\"uote\\\\d";
        com.example.Other optional debug=true;
      };`;
    expect(parseJaas(text)).toEqual(
      new Map([
        [
          "Server",
          [
            {
              module: DIGEST,
              flag: "required",
              options: new Map([
                ["user_super", "a b"],
                ["user_bob", "it's"],
              ]),
            },
          ],
        ],
        [
          "Client",
          [
            {
              module: DIGEST,
              flag: "required",
              options: new Map([
                ["username", "bob"],
                ["password", 'q"uote\\d'],
              ]),
            },
            { module: "com.example.Other", flag: "optional", options: new Map([["debug", "true"]]) },
          ],
        ],
      ]),
    );
    expect(parseJaas("").size).toBe(0);
  });

  it.each([
    ["Client {\n x required\n username=bob\n};", 4, 'expected ";" after the options of x, found "}"'],
    ["Client {\n x required;\n}", 3, 'expected ";" after the "}" of Client, found the end of the file'],
    [
      "Client {\n x must;\n};",
      2,
      'expected required, requisite, sufficient or optional after x, found "must"',
    ],
    ["Client\n x required;", 2, 'expected "{" after Client, found "x"'],
    ['Client { x required a="b\n";};', 1, "a quote is not closed in its line"],
    ["Client { x required a b; };", 1, 'an option of x has no "=". Write each option as name="value"'],
    ["Client { x required; };\nClient { x required; };", 2, "there are two sections Client"],
  ])("%j", (text, line, reason) => {
    expect(() => parseJaas(text)).toThrow(expect.objectContaining({ line, message: reason }));
  });
});
