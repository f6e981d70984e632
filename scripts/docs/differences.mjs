// The tables of docs/compatibility.md, from src/tools/differences/rows/.

import { code, table } from "./markdown.mjs";

export function differenceSections({ DIFFERENCES, UNDETECTABLE }) {
  const checkCell = (check) => (typeof check === "string" ? `*${check}*` : code(check.id));
  const found = Object.entries(DIFFERENCES).map(([name, rows]) => [
    name,
    table(
      ["Case", name === "shell" ? "Apache's zkCli" : "Apache ZooKeeper", "Menagerie", "Reason", "Check"],
      rows.map((each) => [each.case, each.apache, each.menagerie, each.why ?? "", checkCell(each.check)]),
    ),
  ]);
  const reasons = Object.entries(UNDETECTABLE).map(([name, reason]) => [checkCell(name), reason]);
  return {
    ...Object.fromEntries(found),
    undetectable: table(["Check", "Why the tools cannot detect the difference"], reasons),
  };
}
