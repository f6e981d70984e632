// A vitest setup file. Test files share a process, so a file that leaves global state changed could break whichever file
// runs next. This makes the file that is at fault fail instead.
import { afterAll, expect, vi } from "vitest";
import { pauseTimer, performance } from "../../../src/base/real-time.ts";

function globalState(): object {
  return {
    environment: { ...process.env },
    directory: process.cwd(),
    platform: process.platform,
    hasFakeTimers: vi.isFakeTimers(),
    time: [performance.now, pauseTimer.start, Date.now, setTimeout, setInterval, setImmediate],
  };
}

const before = globalState();
afterAll(() => {
  // Vitest does this after each file, which brings back any replacement that a spy has taken for the original.
  vi.restoreAllMocks();
  expect(globalState(), "the global state that this file leaves behind").toEqual(before);
});

// Commands such as `backup` set the umask of their process, also when a test runs them in its own.
const umask = process.umask();
afterAll(() => {
  if (process.umask() !== umask) process.umask(umask);
});
