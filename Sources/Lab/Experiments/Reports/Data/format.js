// Formats numbers and times.

export const isKnown = (value) => value !== null && value !== undefined;
export const digits = (value, most) =>
  value.toLocaleString("en", { maximumFractionDigits: most, signDisplay: "negative" }).replace("-", "−");
export const count = (value) => isKnown(value) ? digits(value, 0) : "unknown";
export const moment = (time) => `${time.toFixed(1).replace("-", "−")}\u00a0s`;

/** A length of time with about three digits. */
export function duration(seconds) {
  if (!isKnown(seconds)) return "unknown";
  const size = Math.abs(seconds);
  if (size > 0 && size < 0.9995) return `${digits(seconds * 1000, size < 0.01 ? 1 : 0)}\u00a0ms`;
  return `${digits(seconds, size < 10 ? 2 : size < 100 ? 1 : 0)}\u00a0s`;
}

/** Atoll writes universal time, with or without a Z. */
export function date(text) {
  const options = { dateStyle: "long", timeStyle: "short", timeZone: "UTC" };
  return `${new Date(text.replace(/Z?$/, "Z")).toLocaleString("en-GB", options)} UTC`;
}
