/**
 * Spring Cloud takes an instance out of service through the metadata in its payload. Its load balancer uses only the
 * instances whose status is blank or "UP", in any case.
 */
export function isUpForSpring(payload: unknown): boolean {
  const status =
    (payload as { metadata?: { instance_status?: unknown } } | null)?.metadata?.instance_status ?? "";
  return typeof status === "string" && /^(\s*|up)$/i.test(status);
}
