// The file to which a group's leaders append their work (`worker.mjs`), in the order in which it was done.

import { join } from 'node:path';
import { waitFor } from '../wait-for.js';
import type { Fleet } from './fleet.js';
import { completeLines } from '../complete-lines.js';

/** One line of the file. */
export interface Piece {
  readonly host: string;
  readonly token: number;
  readonly pid: number;
  readonly atUnixMs: number;
}

export class Work {
  readonly file: string;
  readonly #fleet: Fleet;

  constructor(fleet: Fleet, name = 'work') {
    this.#fleet = fleet;
    this.file = join(fleet.dir, name);
  }

  /** The command of a worker on this host. */
  command(n: number, port?: number): readonly string[] {
    const script = join(import.meta.dirname, 'worker.mjs');
    return [process.execPath, script, this.file, this.#fleet.address(n), ...(port === undefined ? [] : [String(port)])];
  }

  pieces(): readonly Piece[] {
    return completeLines(this.file).map((line) => {
      const [host = '', token, pid, atUnixMs] = line.split(' ');
      return { host, token: Number(token), pid: Number(pid), atUnixMs: Number(atUnixMs) };
    });
  }

  /** Waits for work with a higher token. @returns its first piece */
  async after(token: number): Promise<Piece> {
    const find = () => this.pieces().find((piece) => piece.token > token);
    await waitFor(`work with a token above ${token}`, () => find() !== undefined);
    return find() as Piece;
  }

  /** What a token-checking store would reject: work that follows a higher token, or reuses another host's token. */
  refused(): readonly Piece[] {
    let highest = { token: 0, host: '' };
    return this.pieces().filter((piece) => {
      if (piece.token > highest.token) highest = piece;
      return piece.token < highest.token || piece.host !== highest.host;
    });
  }
}
