/** Loads the shipped protocols, and their mutants, which are stored as patches. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { applyPatch, parsePatch } from 'diff';
import { baselineText } from '../../bench/shipped.ts';
import { sortedStrings } from '../../src/base/order.ts';
import type { Source } from '../../src/base/source.ts';
import {
  defaultFaultRates,
  type FaultName,
  type FaultRates,
  parseFaults,
} from '../../src/engine/sim/faults.ts';
import type { Program } from '../../src/language/ir/program.ts';
import { type ImportReader, linkImports } from '../../src/language/syntax/link.ts';
import { type Checked, type LoadOptions, loadProgram } from '../../src/language/syntax/load.ts';
import { importsBeside } from '../../src/tools/api/import-files.ts';
import { root } from './files.ts';

export function shippedNames(): readonly string[] {
  const files = readdirSync(join(root, 'protocols')).filter((file) => file.endsWith('.ir'));
  return sortedStrings(files.map((file) => file.slice(0, -'.ir'.length)));
}

/** The shipped files that have only a log, and so no service to optimize or to deploy. */
export const logOnlyNames: readonly string[] = ['vr'];

/**
 * The protocols for tests that optimize each one several times. The plan of the replicated 2PC is
 * that of its log, which Paxos covers, and each search for it takes minutes.
 */
export function shippedServiceNames(): readonly string[] {
  const omitted = [...logOnlyNames, '2pc-replicated'];
  return shippedNames().filter((name) => !omitted.includes(name));
}

/** Supplies the files that shipped protocols import. */
export const readImport: ImportReader = importsBeside(join(root, 'protocols/any.ir'));

/** Returns a shipped protocol with the files that it imports. */
export function shippedSource(name: string): Source {
  const file = `protocols/${name}.ir`;
  const linked = linkImports(
    { name: file, text: readFileSync(join(root, file), 'utf8') },
    readImport,
  );
  if (linked.kind === 'err') throw new Error(`${file}: ${linked.error[0]?.message}`);
  return linked.value;
}

/** The engine caches its code by program, so tests that share a program compile it once. */
const loadedPrograms = new Map<string, Program>();

export function shipped(name: string, options?: LoadOptions): Program {
  if (options !== undefined) return programOf(shippedSource(name), options);
  const program = loadedPrograms.get(name) ?? programOf(shippedSource(name));
  loadedPrograms.set(name, program);
  return program;
}

/** Returns the frozen flat Paxos, for tests of a mechanism that depend on its clauses or names. */
export function baselineSource(): Source {
  return { name: 'paxos.ir', text: baselineText() };
}

export function baseline(): Program {
  return programOf(baselineSource());
}

/** Loads a program, and throws if it has errors. */
export function programOf(source: Source, options: LoadOptions = {}): Program {
  return checkedOf(source, options).program;
}

/** Like `programOf`, but keeps the program as written, to which designs apply. */
export function checkedOf(source: Source, options: LoadOptions = {}): Checked {
  const loaded = loadProgram(source, { readImport, ...options });
  if (loaded.kind === 'ok') return loaded.value;
  throw new Error(loaded.error.map((found) => `${source.name}: ${found.message}`).join('\n'));
}

/** The failure that a mutant is expected to show. */
export type Expectation =
  /** One of these invariants is violated. */
  | { readonly kind: 'violates'; readonly invariants: readonly string[] }
  /** Some commands are never answered: a liveness violation. */
  | { readonly kind: 'stalls' }
  /** Some relation grows without bound. */
  | { readonly kind: 'grows' }
  /** The client history is not linearizable. */
  | { readonly kind: 'not linearizable' };

/** A shipped protocol with a deliberate bug. */
export interface ProtocolMutant {
  readonly name: string;
  /** The name of the shipped protocol that the patch applies to. */
  readonly base: string;
  readonly expectation: Expectation;
  /** The faults that expose the bug. */
  readonly faults: readonly FaultName[];
  readonly rates: FaultRates;
  /**
   * A seed that exposes the bug. Any change to the program changes its runs, so tests try other
   * seeds too.
   */
  readonly seed: number;
  readonly source: Source;
}

const folder = 'test/data/programs/broken';

/**
 * Reads every `.patch` file of the folder. A file has a description, the fields `Expected`,
 * `Faults` and `Seed` (optionally also `Rates` and `Lemmas`), and a unified diff against one
 * shipped protocol.
 */
export function protocolMutants(): readonly ProtocolMutant[] {
  const files = readdirSync(join(root, folder)).filter((file) => file.endsWith('.patch'));
  return sortedStrings(files).map(readMutant);
}

function withoutLemmas(text: string): string {
  return text.replaceAll(/^(?:lemma|ghost) .*\n(?:[ \t]+.*\n)*/gm, '');
}

function readMutant(file: string): ProtocolMutant {
  const text = readFileSync(join(root, folder, file), 'utf8');
  const [patch] = parsePatch(text);
  const target = /^protocols\/(.+)\.ir$/.exec(patch?.newFileName ?? '');
  if (patch === undefined || target?.[1] === undefined) throw new Error(`${file}: no patch`);
  const shippedText = shippedSource(target[1]).text;
  // Lemmas may refer to things that the mutant removes, and only proofs use them.
  const whole = /^Lemmas: none$/m.test(text) ? withoutLemmas(shippedText) : shippedText;
  const patched = applyPatch(whole, patch);
  if (patched === false) throw new Error(`${file}: the patch no longer applies`);
  return {
    name: file.slice(0, -'.patch'.length),
    base: target[1],
    expectation: expectationOf(file, field(file, text, 'Expected')),
    faults: faultsOf(file, field(file, text, 'Faults')),
    rates: ratesOf(file, text),
    seed: Number(field(file, text, 'Seed')),
    source: { name: join(folder, file), text: patched },
  };
}

function field(file: string, text: string, label: string): string {
  const found = new RegExp(`^${label}: (.+)$`, 'm').exec(text);
  if (found?.[1] === undefined) throw new Error(`${file}: no line \`${label}: ..\``);
  return found[1];
}

function expectationOf(file: string, text: string): Expectation {
  if (text === 'stalls' || text === 'grows' || text === 'not linearizable') return { kind: text };
  const found = /^violates (\w+(?: or \w+)*)$/.exec(text);
  if (found?.[1] === undefined) throw new Error(`${file}: unknown expectation \`${text}\``);
  return { kind: 'violates', invariants: found[1].split(' or ') };
}

function faultsOf(file: string, text: string): readonly FaultName[] {
  const faults = parseFaults(text);
  if (faults.kind === 'ok') return faults.value;
  throw new Error(`${file}: unknown fault \`${faults.error}\``);
}

/** Parses the optional line of the form `Rates: loss 0.3, slowUs 500000`. */
function ratesOf(file: string, text: string): FaultRates {
  const found = /^Rates: (.+)$/m.exec(text)?.[1] ?? '';
  const given = found.split(', ').flatMap((entry): [string, number][] => {
    const [name = '', value] = entry.split(' ');
    return name === '' ? [] : [[name, Number(value)]];
  });
  for (const [name, value] of given) {
    if (!(name in defaultFaultRates) || !Number.isFinite(value)) {
      throw new Error(`${file}: unknown rate \`${name}\``);
    }
  }
  return { ...defaultFaultRates, ...Object.fromEntries(given) };
}
