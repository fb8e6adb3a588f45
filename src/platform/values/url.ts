import type { Kind } from './reading.js';
import { text } from './word.js';

/** A URL with one of these schemes, and with a host. A password belongs into a file of its own. */
export function url(...schemes: readonly string[]): Kind<string> {
  const form = `a URL that begins with ${schemes.map((scheme) => `${scheme}://`).join(' or ')}`;
  return {
    form,
    read: (input) => {
      const reading = text('a URL').read(input);
      if (!('value' in reading)) return reading;
      const parsed = URL.canParse(reading.value) ? new URL(reading.value) : null;
      const isRight = parsed !== null && parsed.host !== '' && schemes.includes(parsed.protocol.slice(0, -1));
      if (!isRight) return { problem: 'is not such a URL', hint: form };
      // No request can be sent to a URL of HTTP that names a user.
      const login = parsed.protocol.startsWith('http') ? parsed.username + parsed.password : parsed.password;
      return login === ''
        ? reading
        : { problem: 'has a password', hint: 'a URL without it; write it into the password_file, if there is one' };
    },
  };
}
