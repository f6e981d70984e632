import { isLoopback } from "../../base/hosts.ts";
import { ownAddresses } from "../../base/own-addresses.ts";
import { SERVER_ADDRESSES } from "./address-cache.ts";

/** Whether a name or an address is this machine's own. `localhost` and its addresses are not: they may be a tunnel. */
export async function isOwnHost(host: string): Promise<boolean> {
  if (isLoopback(host)) return false;
  try {
    const own = ownAddresses().map(({ address }) => address);
    // Debian gives the machine's name the address 127.0.1.1.
    return (await SERVER_ADDRESSES.resolve(host)).every(
      (address) => own.includes(address) || isLoopback(address),
    );
  } catch {
    // The name is unknown.
    return false;
  }
}
