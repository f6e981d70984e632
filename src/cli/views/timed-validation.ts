import { createContext, Script } from "node:vm";
import { CHECK_MS_MAX, type SchemaValidator } from "../../actions/schemas/schema-finding.ts";
import { nextTurn } from "../../base/pacing.ts";
import { validateNow } from "../../tools/json-schema/validate.ts";

// The context isolates nothing. Its timeout is the only way to interrupt a regular expression in this thread.
const context = createContext();
const script = new Script("check()");
let previous: Promise<unknown> = Promise.resolve();

/** Each check has its own turn of the event loop, so that the session outlives several slow ones. */
export const validateInTime: SchemaValidator = (schema, value) => {
  const result = previous.then(nextTurn).then(() => {
    context.check = () => validateNow(schema, value);
    try {
      return script.runInContext(context, { timeout: CHECK_MS_MAX });
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      return { kind: "timeout" };
    }
  });
  previous = result.catch(() => {});
  return result;
};
