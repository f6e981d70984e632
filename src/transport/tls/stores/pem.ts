import { createPrivateKey, X509Certificate } from "node:crypto";
import { decodeText } from "../../../base/decode-text.ts";
import { blockStarts, withOnly } from "./pem-markers.ts";
import { pkcs7Problem, type StoreEntries, WRONG_PASSWORD } from "./store-entries.ts";

/** Decodes a PEM file with any line endings. Joined files have byte order marks inside. Undefined if it is not PEM. */
export function pemText(bytes: Uint8Array): string | undefined {
  const text = decodeText(bytes)
    .replace(/\r\n?/g, "\n")
    .replace(/(?<=\n)\ufeff/g, "");
  return text.includes("-----BEGIN ") ? text : undefined;
}

/** OpenSSL labels a certificate with trust settings "TRUSTED CERTIFICATE". Old versions wrote "X509 CERTIFICATE". */
export const CERTIFICATE_LABEL = "(?:TRUSTED |X509 )?CERTIFICATE";

/** @throws Error that says what is wrong with a certificate in it */
export function readPem(text: string, password: string): StoreEntries {
  const certificates = pemBlocks(text, CERTIFICATE_LABEL).map((pem, at) => {
    try {
      return new X509Certificate(pem).raw;
    } catch (cause) {
      const problem = `its certificate number ${at + 1} is damaged (${(cause as Error).message})`;
      throw new Error(`${problem}. Replace that block, or delete it`, { cause });
    }
  });
  if (certificates.length === 0 && !text.includes("PRIVATE KEY") && text.includes("-----BEGIN PKCS7-----"))
    throw new Error(pkcs7Problem("PEM"));
  return {
    openKeys: () =>
      Promise.all(pemBlocks(text, "(?:[A-Z]+ )*PRIVATE KEY").map((pem) => openedKey(pem, password))),
    certificates,
    trusted: certificates,
  };
}

/** The blocks that are not commented out. @param label a regular expression */
export function pemBlocks(text: string, label: string): string[] {
  const pattern = new RegExp(`-----BEGIN (${label})-----[^]*?-----END \\1-----`, "g");
  return (withOnly(text, blockStarts(text)).match(pattern) ?? []).map(normalizeBlock);
}

/** OpenSSL rejects blank lines, except for the one that must follow the headers of an encrypted key. */
function normalizeBlock(block: string): string {
  // A shell variable or a YAML value may have turned the line ends into spaces.
  const lines: string[] = block.match(/-----[A-Z][A-Z\d ]*-----|[\w-]+: +\S+|[^\s-]+/g) ?? [];
  const lastHeader = lines.findLastIndex((line) => line.includes(": "));
  if (lastHeader > 0) lines.splice(lastHeader + 1, 0, "");
  return lines.join("\n");
}

async function openedKey(pem: string, password: string): Promise<Buffer> {
  if (password !== "" && pem.startsWith("-----BEGIN ENCRYPTED")) {
    // Node derives the key on the main thread, so it gets only the algorithms that we lack.
    const { openOldKey } = await import("./old-key.ts");
    try {
      return await openOldKey(pem, password);
    } catch (error) {
      if ((error as Error).message === WRONG_PASSWORD) throw error;
    }
  }
  try {
    const passphrase = password === "" ? {} : { passphrase: password };
    return createPrivateKey({ key: pem, ...passphrase }).export({ type: "pkcs8", format: "der" });
  } catch (cause) {
    if (!pem.includes("ENCRYPTED"))
      throw new Error(`its private key is damaged (${(cause as Error).message})`, { cause });
    if (password === "") throw new Error("its private key is encrypted, and there is no password", { cause });
    if (/bad decrypt/i.test((cause as Error).message)) throw new Error(WRONG_PASSWORD, { cause });
    const { openOldKey } = await import("./old-key.ts");
    return openOldKey(pem, password);
  }
}
