/**
 * The environment of a worker thread. A thread would run the files that NODE_OPTIONS preloads again, and one that
 * listens on a port would then end it.
 */
export function threadEnvironment(): NodeJS.ProcessEnv {
  return { ...process.env, NODE_OPTIONS: "" };
}
