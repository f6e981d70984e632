// The process of regional-client.ts. Its arguments are a connect string and the client's options as JSON.
import { connect } from "../../../dist/client.js";

const SAMPLES = 51;
const WARM_UP_READS = 200;
const DATA = Buffer.alloc(100);

const client = await connect(process.argv[2], JSON.parse(process.argv[3]));
const { path } = await client.create("/latency-", { data: DATA, mode: "persistent-sequential" });

async function timesMs(count, call) {
  const times = [];
  while (times.length < count) {
    const beganMs = performance.now();
    await call();
    times.push(performance.now() - beganMs);
  }
  return times;
}

const QUESTIONS = {
  server: () => client.server ?? "",
  async latencies() {
    await timesMs(WARM_UP_READS, () => client.get(path, { retry: true }));
    return {
      readsMs: await timesMs(SAMPLES, () => client.get(path)),
      writesMs: await timesMs(SAMPLES, () => client.set(path, DATA)),
    };
  },
};

process.on("message", async (question) => process.send(await QUESTIONS[question]()));
process.send("connected");
