import { type AdminCommand, diagnosticCommand, getCommand, respond } from "../command.ts";

/** Confirms a call of this server to another member. See `MemberCalls`. */
export const confirmCall = diagnosticCommand([], ({ memberCalls, parameters }) =>
  respond({
    confirmed: memberCalls.confirm(parameters.get("token") ?? "", Number(parameters.get("server_id"))),
  }),
);

/** The authors of txns, for a history query on another member. `writes` is a list of `SESSION@ZXID`. */
export const authors = forMembers("menagerie history", async ({ insights, parameters }) => {
  const writes = (parameters.get("writes") ?? "").matchAll(/(0x[\da-f]{1,16})@(0x[\da-f]{1,16})/g);
  return respond({
    authors: await insights.authors([...writes].map(([, session, zxid]) => [session!, zxid!])),
  });
});

/** This server's counts of the rules and the writers that it has seen, for the dashboard of another member. */
export const ruleReports = forMembers("menagerie rule list", ({ insights }) =>
  respond(insights.ruleReports()),
);

/** @param alternative what any other caller should use */
function forMembers(alternative: string, run: AdminCommand["run"]): AdminCommand {
  return getCommand([], async (request) =>
    (await request.viewer()) === "member"
      ? run(request)
      : respond({ error: `Not authorized. Only members call this command. Use ${alternative}` }, 403),
  );
}
