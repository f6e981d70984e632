// A client's name follows the last field of its ConnectRequest, where Apache servers stop reading. A request
// of its own would end the session on a server that requires a login before any request.
import { JuteError, type JuteReader } from "./jute-reader.ts";
import type { JuteWriter } from "./jute-writer.ts";

/** "NAME" in ASCII. Each field after the ConnectRequest is such a tag and a buffer. */
const NAME_TAG = 0x4e41_4d45;

/** In code points. */
const NAME_LENGTH_MAX = 128;

/** Characters that could move the cursor of a terminal, split a line or reorder the text around the name. */
const UNSAFE = /[\p{Cc}\p{Zl}\p{Zp}\p{Bidi_Control}]/gu;

/** Returns the name as it is sent and shown. */
function displayable(name: string): string {
  const kept = [...name.slice(0, 2 * NAME_LENGTH_MAX)].slice(0, NAME_LENGTH_MAX);
  return kept.join("").replace(UNSAFE, "\uFFFD");
}

/** Appends the name to a ConnectRequest that has its readOnly byte. */
export function writeClientName(writer: JuteWriter, name: string): void {
  writer.writeInt(NAME_TAG);
  writer.writeBuffer(new TextEncoder().encode(displayable(name)));
}

/** Reads the name from what follows a ConnectRequest. Other bytes are ignored, as Apache ignores them. */
export function readClientName(reader: JuteReader): string | undefined {
  try {
    while (reader.remaining > 0) {
      const tag = reader.readInt();
      const bytes = reader.readBuffer();
      if (tag === NAME_TAG && bytes !== null)
        return displayable(new TextDecoder().decode(bytes)) || undefined;
    }
  } catch (error) {
    if (!(error instanceof JuteError)) throw error;
  }
  return undefined;
}
