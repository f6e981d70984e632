import { createHash, createPrivateKey } from "node:crypto";
import { bytesOf, partsOf, readAsn1 } from "./asn1.ts";
import { decipher, decryptWithPassword, tripleDesKey } from "./password-encryption.ts";

/**
 * Opens an encrypted PKCS#8 key, or a PEM key whose cipher Node does not know any more: DES, RC2 or RC4.
 * @throws Error when the password is wrong, or the cipher another one
 */
export async function openOldKey(pem: string, password: string): Promise<Buffer> {
  const [, head = "", body = ""] = /^-----[^\n]*\n((?:[\w-]+:.*\n)*)([^-]*)/.exec(pem) ?? [];
  const data = Buffer.from(body, "base64");
  if (head === "") {
    const [algorithm, encrypted] = partsOf(readAsn1(data));
    return decryptWithPassword(algorithm, bytesOf(encrypted), password);
  }
  const [, cipher, iv = ""] = /^DEK-Info: *([\w-]+),([\dA-F]+)/im.exec(head) ?? [];
  if (cipher !== "DES-CBC")
    throw new Error(`its private key is encrypted with ${cipher}, which is not supported`);
  const salt = Buffer.from(iv, "hex");
  const key = createHash("md5").update(password).update(salt).digest().subarray(0, 8);
  const der = decipher("des-ede3-cbc", tripleDesKey(key), salt, data);
  const type = pem.includes("BEGIN EC") ? "sec1" : "pkcs1";
  return createPrivateKey({ key: der, format: "der", type }).export({ type: "pkcs8", format: "der" });
}
