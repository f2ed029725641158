import { Store } from "./store";

const item = "amas.theme";
const system = matchMedia("(prefers-color-scheme: dark)");

export const theme = new Store<"light" | "dark">("light");

function apply(): void {
  const chosen = localStorage.getItem(item) ?? (system.matches ? "dark" : "light");
  document.documentElement.dataset.theme = chosen;
  theme.set(chosen === "dark" ? "dark" : "light");
}

/** Switching back to the system's theme follows the system again. */
export function toggleTheme(): void {
  const isDark = theme.get() === "light";
  if (isDark === system.matches) localStorage.removeItem(item);
  else localStorage.setItem(item, isDark ? "dark" : "light");
  apply();
}

system.addEventListener("change", apply);
apply();
