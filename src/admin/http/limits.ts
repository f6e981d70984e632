/** The limits of the AdminServer. A request that exceeds one is rejected, or its connection is closed. */
export interface AdminLimits {
  /** Request line and headers together; more is rejected with 431. Jetty, Apache's server, has the same default. */
  readonly headerBytesMax: number;
  /** Body of a POST; more is rejected with 413. */
  readonly bodyBytesMax: number;
  /** Connections at once; further ones are closed when they arrive. */
  readonly connectionsMax: number;
  /** From a connection's first byte to the end of the headers; slower ones are rejected with 408 and closed. */
  readonly headerTimeoutMs: number;
  /** From the end of the headers to the end of the body; slower ones are rejected with 408 and closed. */
  readonly requestTimeoutMs: number;
  /** The same for the upload of an authorised restore. */
  readonly uploadTimeoutMs: number;
  /** The interval between checks for slow connections. */
  readonly slowCheckIntervalMs: number;
}

export const ADMIN_LIMITS_DEFAULT: AdminLimits = Object.freeze({
  headerBytesMax: 8 * 1024,
  bodyBytesMax: 64 * 1024,
  connectionsMax: 200,
  headerTimeoutMs: 10_000,
  requestTimeoutMs: 20_000,
  uploadTimeoutMs: 3_600_000,
  slowCheckIntervalMs: 1000,
});
