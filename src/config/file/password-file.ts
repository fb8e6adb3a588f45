// Keeps a group's password current, so that a changed `password_file` takes effect without a restart.

import type { Auth } from '../../engines/contract/engine-kind.js';

/**
 * Each access to `password` calls `read`. While that throws or returns only white space, as it may while the file is
 * being replaced, the last password is kept.
 */
export function withPasswordFile({ user, password }: Auth, file: string, read: () => string): Auth {
  let last = password;
  return {
    user,
    file,
    get password() {
      try {
        return (last = read().trim() || last);
      } catch {
        return last;
      }
    },
  };
}
