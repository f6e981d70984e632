import { X509Certificate } from "node:crypto";
import { isSequence, partsOf, readAsn1 } from "./asn1.ts";
import { isJks, readJks } from "./jks.ts";
import { isPkcs12, readPkcs12 } from "./pkcs12.ts";
import { pkcs7Problem, type StoreEntries } from "./store-entries.ts";

/** The encoded object identifier with which a PKCS#7 bundle begins. */
const SIGNED_DATA = Buffer.from("06092a864886f70d010702", "hex");

/** Reads JKS, PKCS#12 or a DER certificate. @throws Error that names the problem or the unsupported format */
export async function readBinaryStore(bytes: Uint8Array, password: string): Promise<StoreEntries> {
  if (isJks(bytes)) return readJks(bytes, password);
  if (isPkcs12(bytes)) return readPkcs12(bytes, password);
  const certificate = certificateOf(bytes);
  if (certificate !== undefined)
    return { openKeys: () => [], certificates: [certificate], trusted: [certificate] };
  if (Buffer.from(bytes.subarray(0, 20)).includes(SIGNED_DATA)) throw new Error(pkcs7Problem("DER"));
  const foreign = foreignFormat(bytes);
  throw new Error(
    foreign === undefined
      ? "it is neither PEM nor PKCS#12 nor JKS. If it is PEM, save it as UTF-8"
      : `it is a ${foreign} store, which only Java reads; make a PKCS#12 store of it: keytool -importkeystore -srckeystore FILE -srcstoretype ${foreign} -destkeystore NEW.p12 -deststoretype PKCS12`,
  );
}

/** A single certificate in DER, as browsers and Windows save it. */
function certificateOf(bytes: Uint8Array): Buffer | undefined {
  try {
    return new X509Certificate(bytes).raw;
  } catch {
    return undefined;
  }
}

function foreignFormat(bytes: Uint8Array): "JCEKS" | "BCFKS" | undefined {
  if (bytes.subarray(0, 4).toHex() === "cececece") return "JCEKS";
  try {
    const parts = partsOf(readAsn1(bytes));
    return parts.length === 2 && parts.every(isSequence) ? "BCFKS" : undefined;
  } catch {
    return undefined;
  }
}
