/** The unfinished steps of a shutdown, so that the log can name those that miss its deadline. */
export class PendingSteps {
  readonly names: Set<string> = new Set();

  async track(name: string, step: unknown): Promise<void> {
    this.names.add(name);
    try {
      await step;
    } finally {
      this.names.delete(name);
    }
  }
}
