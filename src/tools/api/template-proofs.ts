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
    text: '5ee75f597e5e265f6c4e61809e8506658b117500237fec0ceae8a6ad69d1f5d1',
  },
  {
    name: 'replica',
    template: 'replica',
    claim: "checkpoints, restarts and transfers keep the role's state",
    positive: ['stripes', 'bucketStripes'],
    text: 'c0702d1e5b64bc9b45d863e30a6b7171e793ae5f573e171b91fe9c8a23b5ae2c',
  },
  {
    name: 'sessions',
    template: 'sessions',
    claim: 'a request runs at most once, and a retry gets its reply',
    positive: ['idsPerBlock', 'sessionsMax'],
    text: 'a737e483bf14264bc91e91c689cd03e5bd618a8f0439e57d95d9b364e41f7f90',
  },
  {
    name: 'handover',
    template: 'handover',
    claim: 'at most one group serves a bucket, with the latest state',
    positive: [],
    text: '40bdf6b5d46d912cc06bc008b6538819e3735cd23399e4edd13b301925e38e95',
  },
  {
    name: 'transfer',
    template: 'transfer',
    claim: 'a move carries the rows of its range, and no others',
    positive: [],
    text: '8c3232f736d3c8f4a3f469adb080eeb5385101d0e6a3f5f31efcacb323bd42ed',
  },
  {
    name: 'moved-sessions',
    template: 'moved-sessions',
    claim: 'a request that ran before a move does not run after it',
    positive: [],
    text: '497be0af5e71f65706ea3e48d671fd689012e503d1e305bc8036c5d6b0705be0',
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
  return {
    text: sha256(read.map(({ start, end }) => source.text.slice(start, end)).join('\n')),
    overridden: [],
  };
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
