import { connect } from "menagerie";
import { Lock } from "menagerie/recipes";

const zk = await connect(process.argv[2], { sessionTimeoutMs: 10_000 });
let disconnections = 0;
let failed = 0;
zk.on("state", (state) => state === "suspended" && disconnections++);
const codeOf = (call) =>
  call.then(
    () => 0,
    (error) => error.codeNumber,
  );
const read = (count) =>
  Promise.all(Array.from({ length: count }, () => zk.get("/slow").catch(() => failed++)));

for (const path of ["/slow", "/jobs", "/bulk"]) await zk.create(path);
// By default, a hold ends if its renewals wait behind a backlog as long as the one below.
const hold = await new Lock(zk, "/slow/lock", { onSuspended: "stop" }).acquire();
for (let at = 0; at < 3; at++)
  console.log("ephemeral", await codeOf(zk.create(`/jobs/${at}`, { mode: "ephemeral" })));

// A client that keeps sending has no pause in which it would ping.
const sending = setInterval(() => read(1), 500);
let start = Date.now();
await read(1500);
clearInterval(sending);
console.log(`slowed ${Date.now() - start > 12_000}, failed ${failed}`);

let code = 0;
for (let at = 0; code === 0; at++)
  code = await codeOf(zk.create(`/bulk/${at}`, { data: Buffer.alloc(20_000) }));
console.log("full", code);
await (await new Lock(zk, "/other/lock").acquire()).release();
console.log("locked in a full tree");
console.log("held", hold.isHeld);

start = Date.now();
await Promise.all([read(3000), hold.release()]);
console.log(`released promptly ${Date.now() - start < 10_000}, failed ${failed}`);
console.log("disconnections", disconnections);
await zk.close();
