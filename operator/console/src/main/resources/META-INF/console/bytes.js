/** Converts keys and values. They are arbitrary bytes, which the server sends as `{text}` or `{base64}`. */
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

/** Converts base64url to `{base64}`. Returns null if the text is not valid base64url. */
export function content(encoded) {
  const base64 = encoded.replaceAll('-', '+').replaceAll('_', '/');
  try {
    atob(base64);
    return { base64 };
  } catch {
    return null;
  }
}

/** Converts a typed key to bytes. An escape such as `\x00` stands for one byte. */
export function typed(text) {
  return Uint8Array.from(
    text.split(/(\\x[0-9a-fA-F]{2})/).flatMap((part, index) => (index % 2 ? [parseInt(part.slice(2), 16)] : [...ENCODER.encode(part)])),
  );
}

/** Returns the data as text, which can contain invisible characters. Returns null for binary data. */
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

/** Returns text unchanged, and binary data with the escapes that `typed` accepts. */
export function line(data) {
  const text = textOf(data);
  if (text !== null) {
    return text;
  }
  return Array.from(bytesOf(data), (byte) => (byte > 0x1f && byte < 0x7f ? String.fromCharCode(byte) : `\\x${hex(byte, 2)}`)).join('');
}

/** Returns the text that `typed` turns into exactly these bytes. */
export function escaped(data) {
  const escape = (bytes) => Array.from(bytes, (byte) => `\\x${hex(byte, 2)}`).join('');
  const text = textOf(data);
  return text === null
    ? Array.from(bytesOf(data), (byte) => (byte > 0x1f && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : escape([byte]))).join('')
    : text.replace(/\\(?=x)|[\p{Cc}\p{Cf}]/gu, (character) => escape(ENCODER.encode(character)));
}

/** The formats in which a value is edited. `write` and `read` return null for what a format cannot represent. */
export const FORMATS = {
  Text: {
    write(bytes) {
      const text = textOf(content(base64url(bytes)));
      // A text field turns a carriage return into a line feed, and hides other control characters.
      return text === null || /(?![\n\t])\p{Cc}/u.test(text) ? null : text;
    },
    read: (text) => ENCODER.encode(text),
  },
  Hex: {
    write: (bytes) => Array.from(bytes, (byte, index) => hex(byte, 2) + (index % 16 === 15 ? '\n' : ' ')).join('').trimEnd(),
    read(text) {
      const digits = text.replace(/\s/g, '');
      return digits.length % 2 || /[^0-9a-f]/i.test(digits) ? null : Uint8Array.from(digits.match(/../g) ?? [], (pair) => parseInt(pair, 16));
    },
  },
  Base64: {
    write: (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')),
    read(text) {
      const data = content(text);
      return data && bytesOf(data);
    },
  },
};

function hex(number, digits) {
  return number.toString(16).padStart(digits, '0');
}

/** Returns a hex dump with eight bytes on each line: the offset, the bytes, and their printable characters. */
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
 * Splits text at control and formatting characters. Every second part is a visible name for such a character.
 *
 * @param broken whether line breaks and tabs are kept instead of named
 */
export function parts(text, broken = false) {
  return text
    .split(broken ? /((?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u : SILENT)
    .map((part, index) => (index % 2 ? (NAMES[part] ?? `U+${hex(part.codePointAt(0), 4).toUpperCase()}`) : part));
}

/** Indents JSON without changing its numbers or names. Returns null if the text is not JSON or is already indented. */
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
