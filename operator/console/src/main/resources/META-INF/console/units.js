import { bytes } from './words.js';

const UNITS = ['kB', 'MB', 'GB', 'TB', 'PB'];

/**
 * Formats a quota in binary units, as a spec has it, and in decimal units, as the `kvorum` commands print it.
 *
 * @param {number} size in bytes
 * @returns {string}
 */
export function bothUnits(size) {
  const unit = UNITS.findLastIndex((_, index) => size >= 1000 ** (index + 1));
  if (unit < 0) {
    return bytes(size);
  }
  // Like Java, and unlike toFixed, this rounds 1.15 up.
  const decimal = (size / 1000 ** (unit + 1)).toLocaleString('en-US', { minimumFractionDigits: 1, maximumFractionDigits: 1, useGrouping: false });
  return `${bytes(size)} (${decimal} ${UNITS[unit]})`;
}
