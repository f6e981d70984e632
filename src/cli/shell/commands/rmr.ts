import type { ShellCommand } from "../command.ts";
import { deleteAll, removeSubtree } from "./delete-all.ts";

/** `rmr path`: the ZooKeeper 3.4 name of `deleteall`. */
export const rmr: ShellCommand = {
  options: deleteAll.options,
  argsMin: 1,
  argsMax: 1,
  run(args, context) {
    context.err("The command 'rmr' has been deprecated. Please use 'deleteall' instead.");
    return removeSubtree(args, context);
  },
};
