/** Keeps the records of the logs and templates that `prove` has proved, in the working directory. */

import { readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { jsonText } from '../../../base/json-document.ts';
import { type ProofRecord, recordId } from '../../../proof/certify/records.ts';
import { attempt } from '../../api/import-files.ts';

export const recordsFolder: string = join('.compart', 'proofs');

/** Returns the ids of the records. */
export function localRecords(): readonly string[] {
  return (attempt(() => readdirSync(recordsFolder)) ?? []).map((file) => basename(file, '.json'));
}

/** Returns the texts of records by file name. */
export function recordFiles(records: readonly ProofRecord[]): ReadonlyMap<string, string> {
  return new Map(records.map((record) => [`${recordId(record)}.json`, jsonText(record)]));
}
