type Maybe = number | null | undefined;

export const none = "–";

const integers = new Intl.NumberFormat("en");
const formatDate = dateFormat({ dateStyle: "medium", timeStyle: "medium" });

/** Uses the browser's language, without the direction marks of some languages, which a page would show as escapes. */
export function dateFormat(options: Intl.DateTimeFormatOptions): (date: Date | number) => string {
  const format = new Intl.DateTimeFormat(undefined, options);
  return (date) => format.format(date).replace(/\p{Cf}/gu, "");
}

export function count(value: Maybe): string {
  return value == null ? none : integers.format(value);
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

/** Rounds down, so that only a perfect rate reads 100%. */
export function percent(share: Maybe, digits = 1): string {
  return share == null ? none : `${Math.floor(share * 10 ** (digits + 2) + 1e-6) / 10 ** digits}%`;
}

export function duration(seconds: Maybe): string {
  if (seconds == null) return none;
  if (seconds < 0.9995) return `${Math.round(seconds * 1000)} ms`;
  if (seconds < 59.95) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  return `${Math.floor(whole / 3600)} h ${Math.floor((whole % 3600) / 60)} min`;
}

export function size(bytes: number): string {
  const power = Math.min(3, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return `${Number((bytes / 1024 ** power).toFixed(1))} ${["B", "KiB", "MiB", "GiB"][power]}`;
}

export const dollarDecimals = 4;

export function dollars(value: Maybe): string {
  if (value == null) return none;
  if (value > 0 && value < 0.0001) return "< $0.0001";
  return `$${value.toFixed(value > 0 && value < 1 ? dollarDecimals : 2)}`;
}

export function dateTime(time: string): string {
  return formatDate(new Date(time));
}

export function relativeTime(time: string, now: number): string {
  const seconds = (now - Date.parse(time)) / 1000;
  const size = Math.abs(seconds);
  if (size < 5) return "just now";
  const [unit, name] =
    size < 60 ? [1, "s"] : size < 3600 ? [60, "min"] : size < 172_800 ? [3600, "h"] : [86_400, "days"];
  const amount = `${Math.floor(size / unit)} ${name}`;
  return seconds > 0 ? `${amount} ago` : `in ${amount}`;
}

/** `waiting_approval` becomes `waiting approval`. */
export function words(name: string): string {
  return name.replaceAll("_", " ");
}

export function capitalised(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function sentence(text: string): string {
  return capitalised(text) + (/[.!?]$/.test(text) ? "" : ".");
}

const componentNames: Record<string, string> = {
  cluster: "Raft cluster",
  log: "Write-ahead log",
  postgresql: "PostgreSQL",
};

/** The title of a component of the health report. */
export function componentName(name: string): string {
  return componentNames[name] ?? capitalised(words(name));
}

export function sum<Item>(items: Item[], value: (item: Item) => Maybe): number {
  return items.reduce((total, item) => total + (value(item) ?? 0), 0);
}

/** A label for one of the API's field names: `parameters.npm_url` becomes `Npm URL`. */
export function fieldLabel(name: string): string {
  return capitalised(words(name.replace("parameters.", "")))
    .replace(/ url$/, " URL")
    .replace(/ ms$/, " (ms)");
}
