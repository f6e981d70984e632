/** An AdminServer response. */
export interface AdminReply {
  readonly status: number;
  readonly contentType: string | null;
  readonly body: unknown;
}

/** `path` below `/commands`. */
export async function getCommand(port: number, path: string): Promise<AdminReply> {
  const response = await fetch(`http://127.0.0.1:${port}/commands${path}`);
  const contentType = response.headers.get("content-type")?.split(";")[0] ?? null;
  const text = await response.text();
  return {
    status: response.status,
    contentType,
    body: contentType === "application/json" ? JSON.parse(text) : text,
  };
}

/** The keys and value types, without run-specific numbers and ids. A list is represented by its first element. */
export function shape(value: unknown): unknown {
  if (Array.isArray(value)) return value.length === 0 ? [] : [shape(value[0])];
  if (value === null || typeof value !== "object") return value === null ? null : typeof value;
  const entries = Object.entries(value).map(([key, inner]) => [/^\d+$/.test(key) ? "ID" : key, shape(inner)]);
  return Object.fromEntries(entries.sort(([a], [b]) => (String(a) < String(b) ? -1 : 1)));
}
