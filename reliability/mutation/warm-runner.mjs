// A runner for Vitest that stays in its worker process and runs the trials of trial.ts as they arrive on a socket.
// The production code is loaded once, so a trial costs only the time of its tests.
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { resolve } from "node:path";
import { createInterface } from "node:readline";
import { TestRunner, vi } from "vitest";
import { startTests } from "vitest/internal/browser";
import { confineToOwnPorts } from "../../test/support/own-ports.ts";

// Tests may replace the globals with fake timers.
const { setInterval, clearInterval, performance } = globalThis;
const idleMs = () => performance.eventLoopUtilization().idle;

function cpuMs() {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

// A command such as `backup` sets the umask of this process, which would hide a wrong file mode from later tests.
const UMASK = process.umask();

const IDS = JSON.parse(readFileSync("mutant-ids.json", "utf8"));
const isReached = new Uint8Array(IDS.length);
let indexOn = -1;

globalThis.isMutantOn = (index) => {
  isReached[index] = 1;
  return index === indexOn;
};

/** Returns the ids of the mutants whose sites have run since the last call. */
function takeReached() {
  const ids = IDS.filter((_, index) => isReached[index] === 1);
  isReached.fill(0);
  return ids;
}

class OneTrial extends TestRunner {
  passed = [];
  failure;
  /** What runs outside of a test, such as a shared fixture, counts for each later test of the file. */
  reachedByFile = new Set();

  fail(error, task) {
    const id = task?.type === "test" ? task.id : undefined;
    this.failure ??= { id, text: `${task?.name ?? "uncaught"}: ${error?.message}`.slice(0, 300) };
  }

  async onBeforeRunTask(test) {
    const { tests } = this.trial;
    if (tests !== undefined && (this.failure !== undefined || !tests.includes(test.id))) test.mode = "skip";
    else for (const id of takeReached()) this.reachedByFile.add(id);
    this.before = { cpuMs: cpuMs(), idleMs: idleMs() };
    await super.onBeforeRunTask(test);
  }

  runTask(test) {
    let watch;
    return new Promise((done, fail) => {
      watch = setInterval(() => {
        if (idleMs() - this.before.idleMs > this.trial.idleMsMax)
          fail(new Error("hang: the test waits forever"));
      }, 200);
      Promise.resolve(TestRunner.getTestFn(test)()).then(done, fail);
    }).finally(() => clearInterval(watch));
  }

  onAfterRunTask(test) {
    const cost = { cpuMs: cpuMs() - this.before.cpuMs, idleMs: idleMs() - this.before.idleMs };
    const reached = [...new Set([...this.reachedByFile, ...takeReached()])];
    if (test.result.state === "fail") this.fail(test.result.errors?.[0], test);
    else this.passed.push({ id: test.id, ...cost, reached });
    super.onAfterRunTask(test);
  }

  noteSuiteErrors(task) {
    if (task.result?.errors?.length > 0) this.fail(task.result.errors[0], task);
    for (const child of task.tasks ?? []) this.noteSuiteErrors(child);
  }

  async run() {
    const path = resolve(this.trial.file);
    const { evaluatedModules } = this.workerState;
    const loaded = evaluatedModules.getModuleById(path);
    if (loaded !== undefined) evaluatedModules.invalidateModule(loaded);
    this.workerState.filepath = path;
    isReached.fill(0);
    indexOn = IDS.indexOf(this.trial.mutant);
    const [file] = await startTests([path], this);
    indexOn = -1;
    this.noteSuiteErrors(file);
    vi.useRealTimers();
    vi.restoreAllMocks();
    process.umask(UMASK);
    return { passed: this.passed, failure: this.failure };
  }
}

export default class WarmRunner extends TestRunner {
  async onBeforeCollect() {
    let current;
    // A mutant that drops an address must not reach a server that happens to run on the default port.
    confineToOwnPorts();
    for (const event of ["uncaughtException", "unhandledRejection"])
      process.on(event, (error) => current?.fail(error));
    const socket = connect(process.env.MUTATION_SOCKET);
    socket.write(`${process.pid}\n`);
    for await (const line of createInterface({ input: socket })) {
      const parts = { trial: JSON.parse(line), moduleRunner: this.moduleRunner, _otel: this._otel };
      current = Object.assign(new OneTrial(this.config), parts);
      socket.write(`${JSON.stringify(await current.run())}\n`);
    }
    process.kill(process.pid, "SIGKILL");
  }
}
