/** The flags and the data of a lock's znode. */
export const EPHEMERAL_SEQUENTIAL = 3;
export const NO_DATA = Buffer.alloc(0);

/** Makes one call. */
export type LibraryCall = () => Promise<unknown>;

/** The operations that are measured, as promises. */
export interface Library {
  get(path: string): Promise<unknown>;
  set(path: string, data: Buffer): Promise<unknown>;
  create(path: string, data: Buffer): Promise<unknown>;
  list(path: string): Promise<unknown>;
  /** Returns a function that takes the lock at `path` and releases it. */
  locker(path: string): LibraryCall | Promise<LibraryCall>;
}
