/** The largest reply to a multiRead or a bulk read. No client accepts a packet of even a fraction of that size. */
export const BULK_REPLY_BYTES_MAX: number = 64 * 1024 * 1024;

/** What a client has revealed about itself by querying the server's operations (`discovery.ts`). */
export interface Dialect {
  /** `keeper` is ClickHouse's client, which expects Keeper's form of multiRead. The two forms exclude each other. */
  readonly kind: "apache" | "keeper";
  /** A multiRead or a bulk read with a larger reply fails with MARSHALLINGERROR. */
  readonly replyBytesMax: number;
}

export const APACHE_DIALECT: Dialect = { kind: "apache", replyBytesMax: BULK_REPLY_BYTES_MAX };
export const KEEPER_DIALECT: Dialect = { kind: "keeper", replyBytesMax: BULK_REPLY_BYTES_MAX };
