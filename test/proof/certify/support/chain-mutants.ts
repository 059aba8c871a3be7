/** Redoes the chain of proofs for the default design of Paxos, with a changed template or a changed text. */
import { invariant } from '../../../../src/base/assert.ts';
import { filesOf } from '../../../../src/base/linked-source.ts';
import { ok } from '../../../../src/base/result.ts';
import type { Source } from '../../../../src/base/source.ts';
import type { Design } from '../../../../src/language/ir/design.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { layersOf } from '../../../../src/language/replication/expand.ts';
import { loadProgram, withDesign } from '../../../../src/language/syntax/load.ts';
import { loadOpenTemplates } from '../../../../src/language/syntax/open-templates.ts';
import { certifyDesign } from '../../../../src/proof/certify/design.ts';
import { checkInstances } from '../../../../src/proof/certify/instance/check.ts';
import type { Goal } from '../../../../src/proof/prove/invariants/induction.ts';
import { proveByTicks } from '../../../../src/proof/prove/invariants/tick-induction.ts';
import { termKey } from '../../../../src/proof/smt/formula.ts';
import type { Proved, Query } from '../../../../src/proof/smt/instantiate/refute.ts';
import type { Solver } from '../../../../src/proof/smt/solver.ts';
import { readShipped } from '../../../../src/tools/api/import-files.ts';
import {
  proofSource,
  type TemplateProof,
  templateProofs,
} from '../../../../src/tools/api/template-proofs.ts';
import { checkedOf, shippedSource } from '../../../support/protocols.ts';
import { designed } from '../../../support/services.ts';

const keys = { cell: [0], put: [2], remove: [2], get: [2] };
const design: Design = { store: { isBatched: true, hasGroups: true, keys } };

const paxos = checkedOf(shippedSource('paxos'));
export const paxosPlan: Program = designed(paxos, design).program;

export interface MutantResult {
  readonly plan: Program;
  /** The link that refuses the mutant, and why. Null if the mutant is certified. */
  readonly refusal: { readonly link: string; readonly reason: string } | null;
}

/** Checks a changed text of the plan, without comparing it with the expander's. Returns null if it does not load. */
export function checkTextMutant(text: string): MutantResult | null {
  const loaded = loadProgram({ name: 'plan.ir', text });
  if (loaded.kind === 'err') return null;
  const plan = loaded.value.program;
  const found = checkInstances(paxos, plan, design, layersOf(paxosPlan));
  return { plan, refusal: found.kind === 'ok' ? null : { link: 'instances', reason: found.error } };
}

/** Returns the proof of a template, on a changed text of it. Is null if the proof does not import it. */
function proofWith(proof: TemplateProof, template: string, text: string): Source | null {
  const source = proofSource(proof);
  const file = filesOf(source).find(({ path }) => path.endsWith(`/std/${template}.ir`));
  if (file === undefined) return null;
  return { ...source, text: source.text.slice(0, file.start) + text + source.text.slice(file.end) };
}

export class TemplateMutants {
  readonly #solver: Solver;
  /** The proofs for the shipped text, by their goals. One still applies if its core is unchanged. */
  readonly #proofs = new Map<string, { readonly answer: Proved; readonly premises: string }>();
  readonly #prepared = new Set<TemplateProof>();

  constructor(solver: Solver) {
    this.#solver = solver;
  }

  /** Checks the plan that a compiler with this text of a template emits. Returns null if there is none. */
  async check(template: string, text: string): Promise<MutantResult | null> {
    const readImport = (path: string) =>
      path === `std/${template}.ir` ? ok(text) : readShipped(path);
    const loaded = loadProgram(shippedSource('paxos'), { readImport });
    const expanded = loaded.kind === 'ok' && withDesign(loaded.value, design);
    if (loaded.kind === 'err' || !expanded || expanded.kind === 'err') return null;
    const plan = expanded.value.program;
    for (const proof of templateProofs) {
      const source = proofWith(proof, template, text);
      if (source === null) continue;
      if (!this.#prepared.has(proof)) {
        invariant(
          (await this.#failureIn(proofSource(proof), true)) === null,
          'the shipped text is proved',
        );
        this.#prepared.add(proof);
      }
      const reason = await this.#failureIn(source, false);
      if (reason !== null) return { plan, refusal: { link: proof.name, reason } };
    }
    const { status, problems } = await certifyDesign(loaded.value, plan, design, this.#solver);
    return {
      plan,
      refusal: status === 'certified' ? null : { link: 'design', reason: problems.join() },
    };
  }

  /** Runs a proof until a goal fails that holds for the shipped text. Returns null if all is proved. */
  async #failureIn(source: Source, isShipped: boolean): Promise<string | null> {
    const open = loadOpenTemplates(source);
    if (open.kind === 'err') return 'the proof does not load';
    const { program } = open.value;
    const declared = [...program.lemmas, ...program.invariants];
    const failure = new AbortController();
    const checkFinite: Solver['checkFinite'] = async (query, options) => {
      const key = termKey(query.goal);
      const known = this.#proofs.get(key);
      if (known && known.premises === premisesOf(query, known.answer)) return known.answer;
      const answer = await this.#solver.checkFinite(query, options);
      const { statement, step } = query as Goal;
      if (answer.kind === 'proved') {
        if (isShipped) this.#proofs.set(key, { answer, premises: premisesOf(query, answer) });
      } else if (
        !isShipped &&
        known &&
        step &&
        declared.some(({ name }) => name === statement.name)
      ) {
        failure.abort(`${statement.name}: ${answer.reason}`);
      }
      return answer;
    };
    const options = { runs: 'without failure', signal: failure.signal } as const;
    const outcomes = await proveByTicks(program, { ...this.#solver, checkFinite }, options);
    const unproved = declared.find((each) => outcomes.get(each)?.kind !== 'proved');
    return unproved === undefined ? null : (failure.signal.reason ?? unproved.name);
  }
}

function premisesOf({ hypotheses }: Query, { core }: Proved): string {
  return hypotheses
    .flatMap(({ name, formula }) => (core.includes(name) ? [termKey(formula)] : []))
    .join();
}
