import { byOpcode } from "../protocol/operations/by-opcode.ts";

const nameOf = byOpcode(({ cons }) => cons);

/** `NA` for rejected requests and types that never count as an operation (auth, sasl); null before the first reply. */
export function lastOperationName(opcode: number | null): string | null {
  return opcode === null ? null : (nameOf(opcode) ?? "NA");
}
