import { HOLD, RELEASE } from 'keepalived-conf';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import type { FileSystem } from '../../../platform/files/file-system.js';

/** The file that tells keepalived, by one number, whether it may hold the addresses of a group on this host. */
export interface TrackFile {
  /**
   * Whether the file allows it; null if it is missing, unreadable or has no number, which keepalived takes for a no.
   */
  read(): Promise<boolean | null>;
  /** Null when it is written, else why not. Never rejects. */
  write(mayHold: boolean): Promise<string | null>;
}

const MAX_BYTES = 64;

/**
 * keepalived watches the directory, and reads a file when it is renamed to this name. The directory is not made here:
 * keepalived would not watch one that disappears with this process, or appears after keepalived has started.
 */
export function createTrackFile({ fs, file }: { fs: FileSystem; file: string }): TrackFile {
  const temporary = `${file}.new`;
  return {
    read: async () => {
      const text = await fs.readText(file, MAX_BYTES).catch(() => '');
      return /^\s*\d+\s*$/.test(text) ? Number(text) !== RELEASE : null;
    },
    write: async (mayHold) => {
      try {
        await fs.writeDurably(temporary, `${mayHold ? HOLD : RELEASE}\n`);
        await fs.rename(temporary, file);
        return null;
      } catch (error) {
        return reasonOf(file, error);
      }
    },
  };
}

function reasonOf(file: string, error: unknown): string {
  const code = errorCode(error);
  const advice = ADVICE.get(code) ?? errorMessage(error);
  return `the track file ${file} cannot be written: ${advice}`;
}

const ADVICE: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'its directory is missing; make it before keepalived starts'],
  ['EACCES', 'the user of the monitor may not write into its directory'],
  ['EROFS', 'its directory is read-only for the monitor; name it in ReadWritePaths of the service'],
]);
