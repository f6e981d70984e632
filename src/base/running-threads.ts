/** Our worker threads that have not ended. Node's exit waits for them, and cannot interrupt one in a native call. */
export const RUNNING_THREADS: Set<object> = new Set();
/** Those that had stalled when they were told to end. Their clients stay connected until the process exits. */
export const STALLED_THREADS: Set<object> = new Set();
