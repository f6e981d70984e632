import { hostAndPort } from "../base/hosts.ts";

/** Returns `/host:port`, which is how Java prints an unresolved address in four-letter words and logs. */
export function slashedAddress(host: string, port: number): string {
  return `/${hostAndPort(host, port)}`;
}
