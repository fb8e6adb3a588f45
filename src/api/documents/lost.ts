import type { Manifest } from '../../host/lost-and-found/manifest.js';

/** The lost histories that one monitor has kept; other monitors may have more. */
export interface LostDocument {
  readonly group: string;
  readonly monitor: string;
  /** Newest first. */
  readonly lost: readonly Manifest[];
}
