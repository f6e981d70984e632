import { mkdtempSync, readFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { connect as connectTls } from "node:tls";
import { connect } from "menagerie";
import { configFromEntries, startServer } from "menagerie/server";

const tls = { ca: readFileSync("ca.pem") };
const server = await startServer(
  configFromEntries({
    dataDir: mkdtempSync("data-"),
    secureClientPort: "0",
    secureClientPortAddress: "127.0.0.1",
    "ssl.keyStore.location": "key.pem",
    "ssl.clientAuth": "none",
    "4lw.commands.whitelist": "mntr",
    ioThreads: process.argv[2],
  }),
);
const zk = await connect(`127.0.0.1:${server.secureClientPort}`, { tls });
await zk.create("/hello", { data: "world" });
console.log((await zk.getText("/hello")).value);
await zk.close();
const socket = connectTls(server.secureClientPort, "127.0.0.1", tls);
socket.write("mntr");
console.log(await text(socket));
await server.close();
