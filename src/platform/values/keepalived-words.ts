// Types for configuration values that are copied into keepalived.conf and must be safe for its parser.

import { duration } from './quantity.js';
import type { Kind, Refusal } from './reading.js';
import { text } from './word.js';

export const keepalivedPath: Kind<string> = {
  form: 'an absolute path, without spaces or quotes',
  read: (input) => {
    const reading = text('a path').read(input);
    if (!('value' in reading) || /^\/[^\s'"\\$#!{}]*$/.test(reading.value)) return reading;
    return { problem: 'is not a path that keepalived can read', hint: 'an absolute path, without spaces or quotes' };
  },
};

/** VRRPv2 transmits only 8 bytes. */
export const vrrpPassword: Kind<string> = {
  form: 'a password of 1 to 8 bytes',
  read: (input) => {
    const reading = text('a password').read(input);
    if (!('value' in reading)) return reading;
    const isValid = Buffer.byteLength(reading.value) <= 8 && /^[^"\\$\p{Cc}]+$/u.test(reading.value);
    return isValid ? reading : PASSWORD_REFUSAL;
  },
};

const PASSWORD_REFUSAL: Refusal = {
  problem: 'is not a valid VRRP password',
  hint: '1 to 8 bytes without double quotes, backslashes and $',
};

const range = duration('10ms', '40s');

/** keepalived counts in centiseconds. */
export const advertInterval: Kind<number> = {
  form: range.form,
  read: (input) => {
    const reading = range.read(input);
    if (!('value' in reading) || reading.value % 10 === 0) return reading;
    return { problem: 'is not an interval that keepalived supports', hint: 'whole seconds, or steps of 10ms' };
  },
};

export const mailAddress: Kind<string> = {
  form: 'a mail address',
  read: (input) => {
    const reading = text('a mail address').read(input);
    if (!('value' in reading) || /^[^\s"'\\$#!{}<>@]+@[^\s"'\\$#!{}<>@]+$/.test(reading.value)) return reading;
    return { problem: 'is not a mail address', hint: 'for example ha@example.org' };
  },
};
