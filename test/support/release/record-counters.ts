// Adds an export with a sequence counter to the recording that record.ts made.
import { resolve } from "node:path";
import { startTestServer } from "../../../src/testing/index.ts";
import { shell } from "./stored-data.ts";

await using server = await startTestServer();
const zk = await server.connect();
await zk.create("/ids");
// No child remains, so only the counter shows which numbers are used.
for (let count = 0; count < 7; count++)
  await zk.delete((await zk.create("/ids/n-", { mode: "persistent-sequential" })).path);
await shell(server.connectString, `export / ${resolve(process.argv[2]!, "tools/counters.json")}`);
