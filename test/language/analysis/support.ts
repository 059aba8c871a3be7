/** Builds programs and components for the analysis tests. */

import { readFileSync } from 'node:fs';
import { invariant } from '../../../src/base/assert.ts';
import { type Component, componentOfRole } from '../../../src/language/analysis/component.ts';
import type { Finding } from '../../../src/language/analysis/finding.ts';
import type { Program } from '../../../src/language/ir/program.ts';
import { loadProgram } from '../../../src/language/syntax/load.ts';
import { readImport } from '../../support/protocols.ts';

export function programOf(text: string): Program {
  const loaded = loadProgram({ name: 'test.ir', text }, { readImport });
  const reasons = loaded.kind === 'err' ? loaded.error.map((each) => each.message) : [];
  invariant(loaded.kind === 'ok', `the program of a test loads: ${reasons.join('; ')}`);
  return loaded.value.program;
}

export function protocol(name: string): Program {
  return programOf(readFileSync(new URL(`../../../protocols/${name}.ir`, import.meta.url), 'utf8'));
}

/** Builds a program with an external `client` and a role `node` that has the given body. */
export function node(members: string, channels: string): Program {
  return programOf(`role client external\nrole node {\n${members}\n}\n${channels}\n`);
}

export function whole(program: Program, role: string = 'node'): Component {
  return componentOfRole(program, role);
}

/** Returns the component of the clauses that have one of the given heads. */
export function componentWithHeads(
  program: Program,
  role: string,
  heads: readonly string[],
): Component {
  const all = componentOfRole(program, role);
  const clauses = all.clauses.filter((clause) => heads.includes(clause.head.relation));
  return { ...all, clauses };
}

/** Summarizes a finding as `holds`, or as the kind and relations of each reason or question. */
export function summarize(finding: Finding): readonly string[] {
  if (finding.kind === 'holds') return ['holds'];
  if (finding.kind === 'open')
    return finding.questions.map((each) => `${each.kind}? ${each.relation}`);
  return finding.reasons.map((each) => `${each.kind}: ${each.relations.join(' ')}`);
}
