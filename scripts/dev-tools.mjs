// Installs the packages of dev-tools/package.json, which `npm install` leaves out because of their size.

import { createRequire } from "node:module";
import { installLocked } from "./install-cached.mjs";

installLocked("dev-tools");

export const requireTool = createRequire(new URL("../dev-tools/package.json", import.meta.url));

/** Vitest's global setup, which only has to import this module. */
export function setup() {}
