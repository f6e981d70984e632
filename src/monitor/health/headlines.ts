import { listed } from "../../base/text.ts";
import type { HealthFinding, MemberStatus } from "../types.ts";
import type { CheckText, Finding } from "./check.ts";
import { condition } from "./conditions.ts";

/** The errors and warnings as `status`, `top` and the dashboard show them, worst first. */
export function headlinesOf(findings: readonly Finding[], members: readonly MemberStatus[]): HealthFinding[] {
  const headlines = findings
    .filter(({ level }) => level !== "advice")
    .map(({ id, level, problems: all, meaning, fix }): HealthFinding => {
      const problems = withoutRepeats(all, members);
      const { title, status } = {
        ...condition(id),
        ...(id === "server-unreachable" && outageOf(members, all)),
      };
      const [, first, rest] = /^(.*?)(?:\. |\.?$)(.*)/s.exec(problems[0]!)!;
      const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : "";
      const details = title === undefined ? [rest, ...problems.slice(1)] : problems;
      return {
        id,
        level: level === "error" ? "bad" : "warn",
        ...(status !== undefined && { status }),
        title: title ?? first + more,
        advice: [...details, meaning, fix].join(" ").trim(),
        parts: { details: details.join(" ").trim(), meaning, fix },
      };
    });
  const rank = ({ level, status }: HealthFinding): number =>
    level === "warn" ? 2 : Number(status === "Degraded");
  return headlines.sort((a, b) => rank(a) - rank(b));
}

/** The headline for several unreachable servers, or for the only one. */
function outageOf(
  members: readonly MemberStatus[],
  problems: readonly string[],
): Pick<CheckText, "title" | "status"> {
  if (members.every(({ role }) => role === "unreachable"))
    return {
      title: members.length === 1 ? "The server is unreachable" : "All servers are unreachable",
      status: "Unreachable",
    };
  const names = problems.flatMap((problem) => /^(.*?) is unreachable\./.exec(problem)?.[1] ?? []);
  if (names.length < 2 || names.length < problems.length) return {};
  return { title: `${listed(names)} are unreachable` };
}

/** Members share their tree and often their settings, so a problem that all of them have is stated once. */
function withoutRepeats(problems: readonly string[], members: readonly MemberStatus[]): string[] {
  const merged = problems.map((problem) => {
    const text = problem.slice(problem.indexOf(": "));
    const isShared = members.length > 1 && members.every(({ name }) => problems.includes(name + text));
    return isShared ? `Every server${text}` : problem;
  });
  return [...new Set(merged)];
}
