// Ends a script on a Node.js that cannot run it. Import it before anything else.

import { runInThisContext } from "node:vm";
import { PROGRAM_CHECK } from "./node-check.mjs";

runInThisContext(PROGRAM_CHECK);
