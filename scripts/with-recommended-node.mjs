// Runs a script on the version of Node.js that the manual recommends.
//
//   node scripts/with-recommended-node.mjs SCRIPT [arguments...]

import { RECOMMENDED_NODE, runOnNode } from "./install-cached.mjs";

process.exitCode = runOnNode(RECOMMENDED_NODE, process.argv.slice(2));
