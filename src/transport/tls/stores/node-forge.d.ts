/** What we use of the package, which has no types of its own. Bytes are strings with one character for each. */
declare module "node-forge" {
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
    readonly rc2: { createDecryptionCipher(key: string, effectiveBits: number): Cipher };
    readonly util: { createBuffer(bytes: string): Bytes };
  };
  export default forge;
}
