import { renameSync, writeFileSync } from 'node:fs';

/** Replaces a file atomically by one that only its owner can read. Throws system errors. */
export function replaceFile(file: string, content: string | Buffer): void {
  writeFileSync(`${file}.tmp`, content, { mode: 0o600, flush: true });
  renameSync(`${file}.tmp`, file);
}
