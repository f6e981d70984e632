import { JuteError } from "../../../protocol/jute-reader.ts";
import type { ReadContext } from "../operation.ts";

/** The reply header, and the largest of the fixed parts that follow the lists of a reply. */
export const REPLY_FRAME_BYTES = 16 + 68 + 12;

/** Keeps a reply within the size that the connection accepts. Create it before anything is written to the body. */
export class ReplyLimit {
  readonly #context: ReadContext;
  readonly #end: number;

  constructor(context: ReadContext) {
    this.#context = context;
    this.#end = context.body.length + context.dialect.replyBytesMax - REPLY_FRAME_BYTES;
  }

  /** @throws JuteError, which is reported as MARSHALLINGERROR, if the reply has no room for `bytes` more */
  require(bytes = 0): void {
    if (this.#context.body.length + bytes > this.#end)
      throw new JuteError(`a reply of more than ${this.#context.dialect.replyBytesMax} bytes`);
  }
}
