import { ErrorCode } from "../../protocol/error-code.ts";
import { readOperation } from "./define.ts";

/** Lists the connection's identities, newest first, as scheme and user name. Password hashes are never included. */
export const whoAmI = readOperation("whoAmI", (context) => {
  const { body, ids, accessControl } = context;
  body.writeInt(ids.length);
  for (let i = ids.length - 1; i >= 0; i--) {
    body.writeString(ids[i]!.scheme);
    body.writeString(accessControl.userName(ids[i]!));
  }
  return ErrorCode.OK;
});
