// Builds the documentation site into site/dist. The site has its own dependencies, which this installs on first use, so
// that they do not slow down `npm install`.
//
//   node scripts/site.mjs [--base /path/] [--serve [--port 4173]]

import { installLocked } from "./install-cached.mjs";

installLocked("site");
await import("../site/build.mjs");
