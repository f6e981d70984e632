import { type NetworkInterfaceInfo, networkInterfaces } from "node:os";

/** The addresses of this machine's interfaces. There are none if a sandbox hides them, as one without `AF_NETLINK` does. */
export function ownAddresses(): NetworkInterfaceInfo[] {
  try {
    return Object.values(networkInterfaces()).flatMap((list = []) => list);
  } catch {
    return [];
  }
}

/** Whether this machine is known to have IPv6. */
export function hasIpv6(): boolean {
  return ownAddresses().some(({ family }) => family === "IPv6");
}
