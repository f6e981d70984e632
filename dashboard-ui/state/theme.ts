import { computed, effect, signal } from "@preact/signals";
import { remember, remembered } from "./storage.ts";

const system = matchMedia("(prefers-color-scheme: dark)");
const isSystemDark = signal(system.matches);
system.addEventListener("change", () => (isSystemDark.value = system.matches));
const choice = signal(remembered("localStorage", "theme"));

/** Follows the system until the visitor chooses otherwise. */
export const isDark = computed(() => (choice.value === null ? isSystemDark.value : choice.value === "dark"));

effect(() => {
  document.documentElement.style.colorScheme = isDark.value ? "dark" : "light";
  remember("localStorage", "theme", choice.value);
});

/** Switches between light and dark. Switching back to the system's theme follows the system again. */
export function toggleTheme(): void {
  choice.value = isDark.value !== isSystemDark.value ? null : isDark.value ? "light" : "dark";
}
