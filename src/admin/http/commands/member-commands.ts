import { type AdminCommand, reply } from "../command.ts";

/** Confirms a call of this server to another member. See `MemberCalls`. */
export const confirmCall: AdminCommand = {
  aliases: [],
  method: "GET",
  needsServer: false,
  run: ({ memberCalls, parameters }) =>
    reply({
      confirmed: memberCalls.confirm(parameters.get("token") ?? "", Number(parameters.get("server_id"))),
    }),
};

/** The authors of txns, for a history query on another member. `writes` is a list of `SESSION@ZXID`. */
export const authors: AdminCommand = {
  aliases: [],
  method: "GET",
  needsServer: true,
  async run({ insights, parameters, viewer }) {
    if ((await viewer()) !== "member")
      return reply({ error: "Not authorized. Only members call this command. Use menagerie history" }, 403);
    const writes = (parameters.get("writes") ?? "").matchAll(/(0x[\da-f]{1,16})@(0x[\da-f]{1,16})/g);
    return reply({
      authors: await insights.authors([...writes].map(([, session, zxid]) => [session!, zxid!])),
    });
  },
};
