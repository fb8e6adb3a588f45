// Scalar configuration value types: strings, names, enumerations, booleans, integers and URLs.

import type { Kind, Reading } from './reading.js';

/** A single line of at most 1024 characters. `what` completes "is not ...". */
export function text(what: string): Kind<string> {
  return { form: what, read: (input) => readText(input, what) };
}

/** Without a trailing slash. */
export const absolutePath: Kind<string> = {
  form: 'an absolute path',
  read: (input) => {
    const reading = text('a path').read(input);
    if (!('value' in reading)) return reading;
    const value = reading.value.replace(/\/+$/, '');
    return value.startsWith('/')
      ? { value }
      : { problem: 'is not an absolute path', hint: 'a path that begins with /' };
  },
};

/** Safe to use in command lines, file names and metric labels. */
export const plainName: Kind<string> = {
  form: 'a name of letters, digits and . _ -',
  read: (input) => {
    const reading = readText(input, 'a name');
    if (!('value' in reading) || /^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$/.test(reading.value)) return reading;
    return {
      problem: 'is not a name',
      hint: 'at most 128 letters, digits and the characters . _ -, the first a letter or digit',
    };
  },
};

export function oneOf<const T extends string>(...words: readonly T[]): Kind<T> {
  return {
    form: words.join(' \\| '),
    read: (input) => {
      const value = words.find((word) => word === input);
      return value === undefined ? { problem: 'is not known', hint: `one of: ${words.join(', ')}` } : { value };
    },
  };
}

export const flag: Kind<boolean> = {
  form: 'true \\| false',
  read: (input) =>
    typeof input === 'boolean' ? { value: input } : { problem: 'is not a boolean', hint: 'true or false' },
};

/** Both bounds are inclusive. */
export function wholeNumber(min: number, max: number): Kind<number> {
  const range = `${min} to ${max}`;
  return {
    form: `a whole number, ${range}`,
    read: (input) =>
      typeof input === 'number' && Number.isInteger(input) && input >= min && input <= max
        ? { value: input }
        : { problem: 'is not a number in range', hint: `a whole number from ${range}` },
  };
}

function readText(input: unknown, what: string): Reading<string> {
  if (typeof input === 'number' || typeof input === 'boolean') {
    return { problem: `is a ${typeof input}, not ${what}`, hint: 'put it in quotes' };
  }
  if (typeof input !== 'string' || input === '') return { problem: `is not ${what}`, hint: 'a non-empty string' };
  if (input.length > 1024) return { problem: 'is too long', hint: 'at most 1024 characters' };
  if (input.includes('\n') || input.includes('\0')) return { problem: 'has more than one line', hint: 'one line' };
  return { value: input };
}

/** Rejects embedded passwords, which belong in a separate file. */
export function url(...schemes: readonly string[]): Kind<string> {
  const form = `a URL that begins with ${schemes.map((scheme) => `${scheme}://`).join(' or ')}`;
  return {
    form,
    read: (input) => {
      const reading = text('a URL').read(input);
      if (!('value' in reading)) return reading;
      const parsed = URL.canParse(reading.value) ? new URL(reading.value) : null;
      const isValid = parsed !== null && parsed.host !== '' && schemes.includes(parsed.protocol.slice(0, -1));
      if (!isValid) return { problem: 'is not a supported URL', hint: form };
      // `fetch` rejects a URL even if it contains only a user name.
      const login = parsed.protocol.startsWith('http') ? parsed.username + parsed.password : parsed.password;
      return login === ''
        ? reading
        : {
            problem: 'has a password',
            hint: 'remove the credentials from the URL, and use password_file where available',
          };
    },
  };
}

export const urlPath: Kind<string> = {
  form: 'a URL path',
  read: (input) =>
    typeof input === 'string' && /^\/[!-~]{0,1000}$/.test(input)
      ? { value: input }
      : { problem: 'is not a URL path', hint: 'a path without spaces that starts with /, such as /health' },
};
