import { fork } from "node:child_process";
import { once } from "node:events";
import { connect as dial } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { connect } from "../../src/client/index.ts";
import { forEachIndex } from "../../test/support/for-each-index.ts";

/** The first argument that makes this program a helper process. */
export const AS_HELPER = "--as-helper";

/** Work that needs its own event loop or file descriptors. Each job starts, and returns the function that stops it. */
const JOBS = {
  /** A well-behaved client. It writes and reads until its result is requested. */
  async bystander(port: number) {
    const client = await connect(`127.0.0.1:${port}`, {
      sessionTimeoutMs: 10_000,
      requestDeadlineMs: 10_000,
    });
    const result = { rounds: 0, slowestMs: 0, problems: [] as string[] };
    client.on("state", (state) => result.problems.push(`the bystander became ${state}`));
    const round = async (): Promise<void> => {
      const start = performance.now();
      await Promise.all([client.set("/", ""), client.get("/")]).catch((error) =>
        result.problems.push(`${error}`),
      );
      result.slowestMs = Math.max(result.slowestMs, performance.now() - start);
      result.rounds++;
    };
    void (async () => {
      for (;;) await round().then(() => sleep(20));
    })();
    return () => round().then(() => result);
  },

  /** Connections that send nothing. The result comes when the server has closed them all. */
  async silence(port: number, count: number) {
    const result = { reset: 0, slowestResetMs: 0, closed: 0, slowestCloseMs: 0 };
    const ends: Promise<void>[] = [];
    await forEachIndex(count, 100, async () => {
      const start = performance.now();
      const socket = dial(port, "127.0.0.1").resume();
      const note = (counter: "reset" | "closed", slowest: "slowestResetMs" | "slowestCloseMs"): void => {
        result[counter]++;
        result[slowest] = Math.max(result[slowest], performance.now() - start);
      };
      const end = once(socket, "close").then(
        () => note("closed", "slowestCloseMs"),
        (error) => (error.code === "ECONNRESET" ? note("reset", "slowestResetMs") : undefined),
      );
      ends.push(end);
      await once(socket, "connect").catch(() => end);
    });
    return () => Promise.all(ends).then(() => result);
  },
};

type Jobs = typeof JOBS;

/** Runs a job in a new process. Resolves when it has started, with the function that fetches its result. */
export async function startHelper<Name extends keyof Jobs>(
  name: Name,
  ...numbers: Parameters<Jobs[Name]>
): Promise<Awaited<ReturnType<Jobs[Name]>>> {
  const child = fork(process.argv[1]!, [AS_HELPER, name, ...numbers.map(String)], { execArgv: [] });
  const failure = once(child, "exit").then(([code]) =>
    Promise.reject(new Error(`${name} ended with code ${code}`)),
  );
  const next = async () => (await Promise.race([once(child, "message"), failure]))[0];
  await next();
  const finish = () => {
    child.send("finish");
    return next().finally(() => child.kill());
  };
  return finish as Awaited<ReturnType<Jobs[Name]>>;
}

/** The other side of {@link startHelper}. */
export async function runHelper([name, port, count]: readonly string[]): Promise<void> {
  process.on("disconnect", () => process.exit());
  const finish = await JOBS[name as keyof Jobs](Number(port), Number(count));
  process.on("message", async () => process.send!(await finish()));
  process.send!("started");
}
