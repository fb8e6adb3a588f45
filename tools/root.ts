// The root directory of the checkout.

import { join } from 'node:path';

/** Absolute, with a slash at the end. */
export const ROOT = join(import.meta.dirname, '../');
