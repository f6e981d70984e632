import { Text } from "../../components/links.tsx";

/** The start of a job's data or error, with its line breaks. */
export function Lines({ children }: { children: string }) {
  return (
    <span class="job-lines">
      <Text>{children}</Text>
    </span>
  );
}
