import { createSecureContext } from "node:tls";
import { build, buildCa } from "./certificate-builder.ts";

function loadsSha1Certificate(): boolean {
  const cert = build("probe", { issuer: buildCa("Root"), hash: "sha1" }).certificate.toString();
  try {
    createSecureContext({ cert });
    return true;
  } catch {
    return false;
  }
}

/** Whether this Node.js loads its own certificate if that is signed with SHA-1. Node.js 20 does not. */
export const LOADS_SHA1_CERTIFICATE: boolean = loadsSha1Certificate();
