/** The names that identify a certificate's owner. */
export interface CertificateNames {
  /** The subject in the text form of RFC 2253: `CN=alice,O=Zoo`. */
  readonly subject: string;
  readonly alternativeNames: readonly AlternativeName[];
  /** The name of its CA, in the same form as the subject. */
  readonly issuer?: string;
}

/** One of the subject's alternative names. */
export interface AlternativeName {
  /** The name's type in RFC 5280: 1 e-mail, 2 DNS, 4 directory, 6 URI, 7 IP address, 8 object identifier. */
  readonly kind: number;
  readonly text: string;
}
