/** The proofs of the shipped templates, in `protocols/lemmas/std`, and their records. */

import { join } from 'node:path';
import { at, invariant } from '../../base/assert.ts';
import { sha256 } from '../../base/digest.ts';
import { filesOf } from '../../base/linked-source.ts';
import type { Source } from '../../base/source.ts';
import { parameterValues } from '../../language/ir/constant.ts';
import type { Library, TemplateName } from '../../language/replication/expand.ts';
import { linkImports } from '../../language/syntax/link.ts';
import type { OpenTemplates } from '../../language/syntax/open-templates.ts';
import { type ProofRecord, recordId } from '../../proof/certify/records.ts';
import { importsBeside, readText } from './import-files.ts';
import { invariantProofs } from './invariant-proofs.ts';
import type { Proofs } from './proofs.ts';
import { shippedFolders } from './shipped-folder.ts';

/** A link of the chain that is proved once, for every plan that has an instance of `template`. */
export interface TemplateProof {
  /** The name of the link, and of its file. */
  readonly name: string;
  readonly template: TemplateName;
  readonly claim: string;
  /** The parameters of the template that the proof assumes to be positive. */
  readonly positive: readonly string[];
  /** The hash in the shipped record. `test/proof/prove/records.test.ts` redoes the proof. */
  readonly text: string;
}

export const templateProofs: readonly TemplateProof[] = [
  {
    name: 'batches',
    template: 'batched',
    claim: 'their commands run unchanged and in order',
    positive: [],
    text: '4c5de842607ee8daee23d5497695be4d56ca5b4caebf3e71808f03d1a0fdfcd0',
  },
  {
    name: 'replica',
    template: 'replica',
    claim: "checkpoints, restarts and transfers keep the role's state",
    positive: ['stripes', 'bucketStripes'],
    text: 'da9bfa9acd92ccd371178ae01bfc02dadb27c742130e17f71648d2cc6ac94af2',
  },
  {
    name: 'sessions',
    template: 'sessions',
    claim: 'a request runs at most once, and a retry gets its reply',
    positive: ['idsPerBlock', 'sessionsMax'],
    text: '1457bc3784b971e829816d9b07f6c35880f760e7b2a3227fccdde2b595fe9ea0',
  },
  {
    name: 'handover',
    template: 'handover',
    claim: 'at most one group serves a bucket, with the latest state',
    positive: [],
    text: 'e7bce6084644b122b1cb9db9e0f1d0c5a488721fb002acb1dccdbb6f7ddca619',
  },
  {
    name: 'transfer',
    template: 'transfer',
    claim: 'a move carries the rows of its range, and no others',
    positive: [],
    text: 'c77dca74b832102104590ede55ee942539f94240f8a206dea1e67df903610858',
  },
  {
    name: 'moved-sessions',
    template: 'moved-sessions',
    claim: 'a request that ran before a move does not run after it',
    positive: [],
    text: '86a25c759025842f403ae1ddf9a76f0ef6b32b1cb8333a12a7808befdb331c8c',
  },
];

/** Returns the text of a proof, with the templates that it imports. */
export function proofSource({ name }: Pick<TemplateProof, 'name'>): Source {
  const file = join(at(shippedFolders, 0), 'lemmas', 'std', `${name}.ir`);
  const linked = linkImports({ name: file, text: readText(file) ?? '' }, importsBeside(file));
  invariant(linked.kind === 'ok', 'the proofs of the templates are shipped');
  return linked.value;
}

/** Checks whether a linked text imports a template by its path, as only the proof of one does. */
export function isTemplateProof(source: Source): boolean {
  return filesOf(source).some(({ path }) => isImportedTemplate(path));
}

function isImportedTemplate(path: string): boolean {
  return /\/std\/[\w-]+\.ir$/.test(path);
}

/** A template that is a service links a log and further templates, but the proof reads only its imports. */
export function templateRecord(source: Source): ProofRecord {
  const read = filesOf(source).filter(({ path }) => path === '' || isImportedTemplate(path));
  return { text: sha256(read.map(({ start, end }) => source.text.slice(start, end)).join('\n')), overridden: [] };
}

export function isRecorded(proof: TemplateProof, localRecords: readonly string[] = []): boolean {
  const record = templateRecord(proofSource(proof));
  return record.text === proof.text || localRecords.includes(recordId(record));
}

/** Returns the settings of a program that the proof does not cover, such as `stripes=0`. */
export function uncoveredSettings(
  { template, positive }: TemplateProof,
  library: Library,
): readonly string[] {
  const module = library.templates.get(template);
  const values = module === undefined ? [] : [...parameterValues(module.program)];
  return values.flatMap(([name, value]) =>
    positive.includes(name) && value <= 0 ? [`${name}=${value}`] : [],
  );
}

export async function proveTemplates(
  { program, source, spans }: OpenTemplates,
  signal: AbortSignal,
): Promise<Proofs> {
  const text = { source, spanOf: spans.clause };
  const proofs = await invariantProofs(program, signal, { runs: 'without failure', text });
  return { ...proofs, records: proofs.verdict === 'proved' ? [templateRecord(source)] : [] };
}
