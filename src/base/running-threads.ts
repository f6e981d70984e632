/** Our worker threads that have not ended. Node's exit waits for them, and cannot interrupt one in a native call. */
export const RUNNING_THREADS: Set<object> = new Set();
