import { readFileSync } from "node:fs";
import { sourceCommand } from "../config/environment/shell-source.ts";

/** Prints the command with which `bin/zkEnv.sh` runs a shell file that may be in any encoding. */
const file = process.argv[2]!;
process.stdout.write(sourceCommand(file, readFileSync(file)));
