// Stops `npm start` with advice if nothing was built. It is not a "prestart" script, because npm's setting
// `ignore-scripts`, which is the usual reason for a missing build, skips those too.

import { existsSync } from "node:fs";

if (!existsSync(new URL("../dist/bin/menagerie.js", import.meta.url))) {
  console.error("Menagerie is not built yet. After `npm install`, run `npm run build`.");
  process.exitCode = 1;
}
