/** The folder of the CA; no server or client can have this name. */
export const CA_FOLDER = "authority";
/** In the CA's folder: the files of the CA that it replaces, while that is still trusted. The key may be missing. */
export const PREVIOUS = "previous";
export const KEY_FILE = "key.pem";
export const CERTIFICATE_FILE = "certificate.pem";
export const REVOCATION_FILE = "crl.pem";
