/** Formats numbers, times and names for display. */
const UNITS = ['KiB', 'MiB', 'GiB', 'TiB'];

export function bytes(size) {
  if (size < 1024) {
    return `${size} B`;
  }
  const unit = Math.min(Math.floor(Math.log2(size) / 10), UNITS.length);
  const amount = size / 1024 ** unit;
  return `${amount < 10 ? Math.round(amount * 10) / 10 : Math.round(amount)} ${UNITS[unit - 1]}`;
}

/** Formats an integer, which may be a string of digits of any length. */
export function count(number) {
  return BigInt(number).toLocaleString('en-US');
}

/** Formats a rate or another measured number, with decimals only if it is small. */
export function amount(number) {
  return number.toLocaleString('en-US', { maximumFractionDigits: number < 1 ? 2 : number < 10 ? 1 : 0 });
}

/** Formats a latency. */
export function duration(seconds) {
  return seconds < 1 ? `${amount(seconds * 1000)} ms` : `${amount(seconds)} s`;
}

export function plural(number, thing, things = `${thing}s`) {
  return `${count(number)} ${number === 1 ? thing : things}`;
}

const SPANS = [
  [86_400, 'day'],
  [3600, 'h'],
  [60, 'min'],
  [1, 's'],
];

/** Formats a duration in its largest unit. */
export function span(milliseconds) {
  const seconds = Math.round(Math.abs(milliseconds) / 1000);
  const [length, unit] = SPANS.find(([size]) => seconds >= size * (size > 3600 ? 2 : 1)) ?? SPANS[3];
  const amount = Math.floor(seconds / length);
  return unit === 'day' ? plural(amount, unit) : `${amount} ${unit}`;
}

/** Formats a time relative to now, and tolerates a small clock skew. */
export function ago(time, now) {
  const passed = now - Date.parse(time);
  if (Math.abs(passed) < 10_000) {
    return 'just now';
  }
  return passed > 0 ? `${span(passed)} ago` : `in ${span(passed)}`;
}

/** Turns `QuorumAvailable` into `Quorum available`. */
export function spaced(word) {
  return word.replace(/(?<=[a-z])(?=[A-Z])/g, ' ').replace(/(?<= )[A-Z](?=[a-z])/g, (letter) => letter.toLowerCase());
}

/** Capitalizes a text, unless it begins with a name such as `demo-0`. */
export function sentence(text) {
  return /^[a-z]+(?![\w-])/.test(text) ? text[0].toUpperCase() + text.slice(1) : text;
}
