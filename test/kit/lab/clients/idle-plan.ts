import { existsSync, readFileSync } from 'node:fs';

/** The argument of a client that connects and then sends nothing. */
export interface IdlePlan {
  readonly address: string;
  readonly port: number;
  /** The key that it sets when it can write again. */
  readonly key: string;
  readonly logFile: string;
}

/** An event in the log of such a client. */
export interface IdleNote {
  readonly atMs: number;
  /**
   * `silent`: PING was answered, and the client sends nothing more. `ended`: its connection ended. `writes`: it has
   * connected again, and the server has accepted a write.
   */
  readonly what: 'silent' | 'ended' | 'writes';
  /** How the connection ended, such as ECONNRESET, or FIN; otherwise what the server answered. */
  readonly text: string;
}

/** The log of such a client so far. */
export function readIdleNotes(file: string): readonly IdleNote[] {
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  return lines.map((line) => {
    const [at = '', what = '', text = ''] = line.split(' ');
    return { atMs: Number(at), what: what as IdleNote['what'], text };
  });
}
