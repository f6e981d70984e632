import { type AdminCommand, reply } from "../command.ts";

/** This server's counts of the rules and the writers that it has seen, for the dashboard of another member. */
export const ruleReports: AdminCommand = {
  aliases: [],
  method: "GET",
  needsServer: true,
  async run({ insights, viewer }) {
    if ((await viewer()) !== "member")
      return reply({ error: "Not authorized. Only members call this command. Use menagerie rule list" }, 403);
    return reply(insights.ruleReports());
  },
};
