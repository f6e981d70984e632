// Usage, in the guest: watchers.mjs PORT CLIENTS VALUES CGROUP
// Healthy clients watch values of 1 MB, which then change, and read them. Prints what the server's cgroup has held.
// It speaks the protocol itself and discards the replies, because an emulated processor is slow.
import { readFileSync } from "node:fs";
import { connect } from "node:net";

const [port, clientCount, valueCount] = process.argv.slice(2, 5).map(Number);
const cgroup = process.argv[5];
const VALUE_BYTES = 1_000_000;
const [CREATE, DELETE, EXISTS, GET_DATA, SET_DATA] = [1, 2, 3, 4, 5];
const scratch = Buffer.alloc(2 ** 20);

const int = (value) => Buffer.from(Int32Array.of(value).buffer).reverse();
const field = (...parts) => [int(parts.reduce((sum, { length }) => sum + length, 0)), ...parts];
const text = (value) => field(Buffer.from(value));

/** Returns a function that sends a frame, if it is given one, and resolves with the length of the next that arrives. */
async function open() {
  let frame = { head: [], left: 0 };
  const lengths = [];
  let arrived = () => {};
  const callback = (count) => {
    for (let at = 0; at < count;) {
      if (frame.head.length < 4) {
        if (frame.head.push(scratch[at++]) === 4) frame.left = Buffer.from(frame.head).readInt32BE();
        continue;
      }
      const part = Math.min(frame.left, count - at);
      at += part;
      frame.left -= part;
      if (frame.left > 0) continue;
      lengths.push(Buffer.from(frame.head).readInt32BE());
      frame = { head: [], left: 0 };
      arrived();
    }
  };
  const socket = connect({ port, host: "127.0.0.1", noDelay: true, onread: { buffer: scratch, callback } });
  socket.on("close", () => {
    throw new Error("the server has closed a healthy client");
  });
  const exchange = async (...parts) => {
    if (parts.length > 0) socket.write(Buffer.concat(field(...parts)));
    if (lengths.length === 0) await new Promise((resolve) => (arrived = resolve));
    return lengths.shift();
  };
  await exchange(Buffer.alloc(12), int(600_000), Buffer.alloc(8), ...field(Buffer.alloc(16)));
  return exchange;
}

const request = (exchange, type, index, ...rest) =>
  exchange(int(1), int(type), ...text(`/value-${index % valueCount}`), ...rest);

function held() {
  const stat = readFileSync(`${cgroup}/memory.stat`, "utf8");
  const mib = (name) => Number(new RegExp(`^${name} (\\d+)`, "m").exec(stat)[1]) / 2 ** 20;
  return { process: mib("anon"), total: mib("anon") + mib("sock") };
}

const writer = await open();
const acl = [int(1), int(31), ...text("world"), ...text("anyone")];
for (let index = 0; index < valueCount; index++)
  await request(writer, CREATE, index, ...field(Buffer.alloc(VALUE_BYTES)), ...acl, int(0));
const clients = [];
for (let index = 0; index < clientCount; index++) {
  clients.push(await open());
  await request(clients[index], EXISTS, index, Buffer.of(1));
}
const samples = [held()];
setInterval(() => samples.push(held()), 50);
const reads = clients.map(async (client, index) => {
  await client();
  return request(client, GET_DATA, index, Buffer.of(0));
});
for (let index = 0; index < valueCount; index++)
  await request(writer, SET_DATA, index, ...field(Buffer.alloc(VALUE_BYTES, index + 1)), int(-1));
const replies = (await Promise.all(reads)).filter((length) => length > VALUE_BYTES).length;
for (let index = 0; index < valueCount; index++) await request(writer, DELETE, index, int(-1));
const peak = (name) => Math.round(Math.max(...samples.map((sample) => sample[name])));
console.log(
  JSON.stringify({
    replies,
    grownMib: peak("process") - Math.round(samples[0].process),
    peakMib: peak("total"),
  }),
);
process.exit();
