import { createHash } from 'node:crypto';
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import type { CopySink } from '../../engines/contract/diverged-writes.js';
import { nodeFileSystem } from '../../platform/files/file-system.js';
import { formatManifest, type Manifest, type ManifestFile } from './manifest.js';

/** A history that is being written. It is invisible before `commit`, and complete after it. */
export interface DivergenceDraft {
  open(name: string): Promise<CopySink>;
  /** Bytes written so far. */
  bytes(): number;
  /** The complete files, in the order of their completion. */
  files(): readonly ManifestFile[];
  commit(manifest: Manifest): Promise<void>;
  discard(): Promise<void>;
}

export interface DivergenceDraftOptions {
  /** Exists, and is empty. */
  readonly directory: string;
  /** The final path of the directory, in the same parent directory. */
  readonly destination: string;
  /** Called before each piece: throws when there is no room for this many more bytes. */
  readonly demandRoom: (bytes: number) => Promise<void>;
}

/** Writes files with mode 600, and records their sizes and SHA-256 sums. */
export function createDraft({ directory, destination, demandRoom }: DivergenceDraftOptions): DivergenceDraft {
  const files: ManifestFile[] = [];
  const unclosed = new Set<FileHandle>();
  let written = 0;
  return {
    files: () => files,
    bytes: () => written,
    open: async (name) => {
      const hash = createHash('sha256');
      const handle = await open(join(directory, name), 'wx', 0o600);
      unclosed.add(handle);
      let bytes = 0;
      return {
        write: async (piece) => {
          await demandRoom(piece.length);
          await handle.writeFile(piece);
          hash.update(piece);
          bytes += piece.length;
          written += piece.length;
        },
        close: async () => {
          await handle.sync();
          unclosed.delete(handle);
          await handle.close();
          files.push({ name, bytes, sha256: hash.digest('hex') });
        },
      };
    },
    commit: async (manifest) => {
      await nodeFileSystem.writeDurably(join(directory, 'manifest.json'), formatManifest(manifest));
      await nodeFileSystem.syncDirectory(directory);
      await rename(directory, destination);
      await nodeFileSystem.syncDirectory(join(destination, '..'));
    },
    discard: async () => {
      for (const handle of unclosed) await handle.close();
      await rm(directory, { recursive: true, force: true });
    },
  };
}
