/**
 * Measures the time that each rule takes in a search with all rules, and reports what the
 * search bounds left out.
 *
 *     npx tsx bench/rules.ts [PROGRAM] [--machines N] [--json]
 *
 * Each rule is wrapped in timers. In a real search the solver runs concurrently for all rules, so
 * here a fresh solver checks each rule's queries again, one rule at a time. Analyses are cached and
 * count for the first rule that needs them. Equations run inside the e-graph, so each is timed in a
 * search of its own.
 */
import { parseArgs } from 'node:util';
import { rules } from '../rules/index.ts';
import type { Program } from '../src/language/ir/program.ts';
import type { ConditionalRule, Rule, Site } from '../src/optimizer/rewrite/rule.ts';
import { saturate, searchLimits } from '../src/optimizer/rewrite/saturate.ts';
import type { Obligation } from '../src/proof/smt/obligation.ts';
import { createSolver } from '../src/proof/smt/solver.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { optimizeText, shippedText } from './shipped.ts';

class RuleTimings {
  proposed = 0;
  readonly ms = { matching: 0, conditions: 0, solver: 0 };
  readonly questions = new Map<string, Obligation>();

  timed<T>(what: keyof RuleTimings['ms'], work: () => T): T {
    const started = performance.now();
    const result = work();
    this.ms[what] += performance.now() - started;
    return result;
  }

  /** Times the proposals one by one, because the search consumes them lazily. */
  *proposals<P>(choose: () => Iterable<P>): Iterable<P> {
    const all = this.timed('matching', () => choose()[Symbol.iterator]());
    for (;;) {
      const next = this.timed('matching', () => all.next());
      if (next.done === true) return;
      this.proposed += 1;
      yield next.value;
    }
  }

  conditions<M, H extends ReturnType<ConditionalRule<M>['where'][number]['holds']>>(
    where: readonly { readonly name: string; readonly holds: (match: M) => H }[],
  ): typeof where {
    return where.map(({ name, holds }) => ({
      name,
      holds: (match) => {
        const result = this.timed('conditions', () => holds(match));
        if (result.kind === 'ask') this.recordQueries(result.obligations);
        return result;
      },
    }));
  }

  recordQueries(obligations: readonly Obligation[]): void {
    for (const each of obligations) this.questions.set(each.id, each);
  }
}

function withTimers(rule: Rule, timings: RuleTimings): Rule {
  if (rule.kind === 'equation') return rule;
  if (rule.kind === 'program') {
    const where = timings.conditions(rule.where);
    return {
      ...rule,
      where,
      choose: (program: Program) => timings.proposals(() => rule.choose(program)),
    };
  }
  const where = timings.conditions(rule.where);
  return {
    ...rule,
    where,
    choose: (site: Site) => timings.proposals(() => rule.choose(site)),
  };
}

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    json: { type: 'boolean', default: false },
    machines: { type: 'string', default: '20' },
  },
});
const [name = 'paxos'] = positionals;
const measured = rules.map((rule) => ({ rule, account: new RuleTimings() }));
const using = measured.map(({ rule, account: timings }) => withTimers(rule, timings));
const { document, saturated } = await optimizeText(
  { name, machines: Number(flags.machines) },
  shippedText(name),
  undefined,
  using,
);

const solver = createSolver({ workersMax: 1 });
await solver.warm();
for (const { rule, account: timings } of measured) {
  const started = performance.now();
  if (rule.kind !== 'equation') await solver.checkMany([...timings.questions.values()]);
  else
    await saturate(saturated.space.base, {
      rules: [rule],
      solver,
      limits: searchLimits,
      rate: () => 1,
    });
  timings.ms[rule.kind === 'equation' ? 'matching' : 'solver'] = performance.now() - started;
}
await solver.dispose();

const { search } = document;
const rows = measured.map(({ rule, account: { proposed, questions, ms } }) => {
  return {
    rule: rule.name,
    proposed,
    applied: search.rules[rule.name] ?? 0,
    questions: questions.size,
    ms,
  };
});
if (flags.json) console.log(JSON.stringify({ schema: 'compart/rules-bench@1', search, rows }));
else {
  console.log(
    headerLines([
      'rule',
      'proposed',
      'applied',
      'questions',
      'matching ms',
      'conditions ms',
      'solver ms',
    ]),
  );
  for (const { rule, proposed, applied, questions, ms } of rows) {
    console.log(
      tableLine([
        `\`${rule}\``,
        proposed,
        applied,
        questions,
        ...Object.values(ms).map(Math.round),
      ]),
    );
  }
  const leftOut = Object.entries(search.cutOff).map(([bound, count]) => `${count} ${bound}`);
  console.log(
    `\n${search.stop} after ${search.iterations} iterations: ${search.enodes} e-nodes, ${search.eclasses} classes; left out: ${leftOut.join(', ') || 'nothing'}`,
  );
}
