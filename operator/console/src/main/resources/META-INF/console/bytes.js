/** Keys and values: bytes that come as `{text}` or `{base64}` and may hold anything. */
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function bytesOf({ text, base64 }) {
  return typeof text === 'string' ? ENCODER.encode(text) : Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

export function base64url(bytes) {
  let binary = '';
  for (const byte of bytes) {
    binary += String.fromCharCode(byte);
  }
  return btoa(binary).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
}

/** The content that a base64url text stands for; null for none. */
export function content(encoded) {
  const base64 = encoded.replaceAll('-', '+').replaceAll('_', '/');
  try {
    atob(base64);
    return { base64 };
  } catch {
    return null;
  }
}

/** What somebody types for a key: text, and `\x00` for a byte that has no letter. */
export function typed(text) {
  return Uint8Array.from(
    text.split(/(\\x[0-9a-fA-F]{2})/).flatMap((part, index) => (index % 2 ? [parseInt(part.slice(2), 16)] : [...ENCODER.encode(part)])),
  );
}

/** Text, also where some of it cannot be seen; null for what is none. */
export function textOf(data) {
  if (typeof data.text === 'string') {
    return data.text;
  }
  try {
    const text = DECODER.decode(bytesOf(data));
    return /[\0-\x08\x0e-\x1a\x1c-\x1f\x7f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** As text, or as `typed` reads it. */
export function line(data) {
  const text = textOf(data);
  if (text !== null) {
    return text;
  }
  return Array.from(bytesOf(data), (byte) => (byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : `\\x${hex(byte, 2)}`)).join('');
}

function hex(number, digits) {
  return number.toString(16).padStart(digits, '0');
}

/** Eight bytes a line: where, what, and the letters among them. */
export function dump(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 8) {
    const row = Array.from(bytes.subarray(at, at + 8));
    const letters = row.map((byte) => (byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${hex(at, 6)}  ${row.map((byte) => hex(byte, 2)).join(' ').padEnd(23)}  ${letters}`);
  }
  return lines.join('\n');
}

const SILENT = /([\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u;
const NAMES = { '\n': '↵', '\t': '⇥', '\r': '␍' };

/**
 * Text in parts: every second one is a character that cannot be seen or that moves others, by a name for it.
 *
 * @param broken whether line breaks and tabs stay as they are
 */
export function parts(text, broken = false) {
  return text
    .split(broken ? /((?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u : SILENT)
    .map((part, index) => (index % 2 ? (NAMES[part] ?? `U+${hex(part.codePointAt(0), 4).toUpperCase()}`) : part));
}

/** JSON with line breaks, all its numbers and names as they were; null for what is none or has such breaks already. */
export function indented(text) {
  if (!/^\s*[[{]/.test(text) || /\n\s+["{[]/.test(text)) {
    return null;
  }
  try {
    JSON.parse(text);
  } catch {
    return null;
  }
  let depth = 0;
  let out = '';
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g);
  const next = () => `\n${'  '.repeat(depth)}`;
  tokens.forEach((token, index) => {
    const empty = '}]'.includes(token) && '{['.includes(tokens[index - 1]);
    if ('}]'.includes(token)) {
      depth--;
      out += empty ? token : next() + token;
    } else if ('{['.includes(token)) {
      depth++;
      out += token + ('}]'.includes(tokens[index + 1]) ? '' : next());
    } else {
      out += token === ',' ? token + next() : token === ':' ? ': ' : token;
    }
  });
  return out;
}
