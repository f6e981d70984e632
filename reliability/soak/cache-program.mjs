// A program that keeps a TreeCache, and prints the newest value of one znode.
//
//   node cache-program.mjs SERVERS CERTIFICATE_FOLDER
import { readFileSync } from "node:fs";
import { connect } from "menagerie";
import { TreeCache } from "menagerie/recipes";

const [servers, folder] = process.argv.slice(2);
const tls = {
  trustStore: readFileSync(`${folder}/truststore.pem`),
  keyStore: readFileSync(`${folder}/keystore.pem`),
};
const zk = await connect(servers, { tls });
const cache = await new TreeCache(zk, "/app/values").start();
cache.on(() => {
  // Any service allocates small Buffers between two changes, and they share slabs with the values.
  for (let reply = 0; reply < 32; reply++) Buffer.from("r".repeat(2048));
  const month = cache.get("/app/values/month")?.data;
  if (month) console.log(`month ${month}`);
});
console.log("started");
