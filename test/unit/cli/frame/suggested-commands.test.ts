import { expect, test } from "vitest";
import { withRepeatedFlags } from "../../../../src/cli/frame/suggested-commands.ts";

const FLAGS = { server: "zk1:2281", ca: "my ca.pem", auth: ["ann:s3cr3t"] };
const ALL = "--server zk1:2281 --ca 'my ca.pem' --auth USER:PASSWORD";
const acceptedBy = ([name]: readonly string[]): string[] =>
  name === "apply" ? [] : ["--server", "--ca", ...(name === "init-admin" ? [] : ["--auth"])];

test.each([
  ["See `menagerie rule list`.", `See \`menagerie rule list ${ALL}\`.`],
  [
    "To revert it, run: menagerie undo 0x5 /a\nDone.",
    `To revert it, run: menagerie undo 0x5 /a ${ALL}\nDone.`,
  ],
  ["Run `menagerie undo '/a`b'\\''c'` now.", `Run \`menagerie undo '/a\`b'\\''c' ${ALL}\` now.`],
  ["Run `menagerie init-admin USER`.", "Run `menagerie init-admin USER --server zk1:2281 --ca 'my ca.pem'`."],
])("completes %j", (message, expected) => {
  expect(withRepeatedFlags(message, FLAGS, acceptedBy)).toBe(expected);
});

test.each([
  "Run `menagerie apply`.",
  "Run `menagerie get /a --server other:2181`.",
  "Run `menagerie history /a --data-dir DIR`.",
  "Node does not exist: /menagerie undo",
])("leaves %j", (message) => {
  expect(withRepeatedFlags(message, FLAGS, acceptedBy)).toBe(message);
});
