/** What we use of the package, which has no types of its own. Bytes are strings with one character for each. */
declare module "node-forge" {
  /** A value of ASN.1: its bytes, or the values in it. */
  export interface Asn1 {
    readonly tagClass: number;
    readonly type: number;
    readonly value: string | Asn1[];
  }

  interface Bytes {
    getBytes(): string;
  }

  interface Cipher {
    readonly output: Bytes;
    start(iv: string): void;
    update(input: Bytes): void;
    /** Whether the padding is right. */
    finish(): boolean;
  }

  const forge: {
    readonly asn1: {
      create(tagClass: number, type: number, isConstructed: boolean, value: string | Asn1[]): Asn1;
      /** Reads BER, too. */
      fromDer(bytes: string, options: { readonly decodeBitStrings: boolean }): Asn1;
      toDer(value: Asn1): Bytes;
      derToOid(bytes: string): string;
      oidToDer(oid: string): Bytes;
    };
    readonly rc2: { createDecryptionCipher(key: string, effectiveBits: number): Cipher };
    readonly util: { createBuffer(bytes: string): Bytes };
  };
  export default forge;
}
