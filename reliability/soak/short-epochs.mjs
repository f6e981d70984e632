// A member whose zxid counter rolls over early while it leads. No configuration can do that, and 2^32 writes take days.
//
//   node short-epochs.mjs start-foreground ZOO_CFG
import { loadConfig, startServer } from "menagerie/server";

const COUNTER_MAX = 200;

const config = loadConfig(process.argv[3], process.env.SERVER_JVMFLAGS.split(" "));
const print = (_fields, message) => console.log(message);
const log = { debug() {}, info: print, warn: print, error: print, fatal: print };
await startServer({ ...config, ensemble: { ...config.ensemble, counterMax: COUNTER_MAX } }, { log });
