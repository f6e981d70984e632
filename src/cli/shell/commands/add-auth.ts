import { AuthFailedError } from "../../../client/errors.ts";
import { NO_OPTIONS, type ShellCommand } from "../command.ts";

/**
 * `addauth scheme auth`: adds credentials to the session. It prints nothing. If the server rejects them, an AuthFailed
 * event follows and the session can no longer be used.
 */
export const addAuth: ShellCommand = {
  options: NO_OPTIONS,
  argsMin: 1,
  argsMax: 2,
  async run(args, context) {
    const [scheme = "", auth = null] = args.args;
    try {
      await context.client.addAuth(scheme, auth);
      return { scheme, accepted: true };
    } catch (error) {
      if (!(error instanceof AuthFailedError)) throw error;
      return { scheme, accepted: false };
    }
  },
};
