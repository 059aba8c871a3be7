/**
 * What each rule takes of a search with all rules on, and what the bounds of the search have left out.
 *
 *     npx tsx bench/rules.ts [PROGRAM] [--machines N] [--json]
 *
 * Rules are values, so each is handed in with a stopwatch around what it does. The solver works beside the search and for all
 * rules at once; here a new one is asked the questions of each rule again, one rule after the other. Analyses are remembered, and
 * count for the rule that asks first. Equations run inside the e-graph: each is timed in a search that has no other rule.
 */
import { parseArgs } from 'node:util';
import { provedRules } from '../rules/index.ts';
import type { Program } from '../src/ir/program.ts';
import { boundedOf, type ProvenRule, type Rule, type Site } from '../src/rewrite/rule.ts';
import { saturate, searchLimits } from '../src/rewrite/saturate.ts';
import type { Obligation } from '../src/smt/obligation.ts';
import { createSolver } from '../src/smt/solver.ts';
import { headerLines, tableLine } from './markdown-table.ts';
import { optimizeText, shippedText } from './whole-run.ts';

class Account {
  proposed = 0;
  readonly ms = { matching: 0, conditions: 0, solver: 0 };
  readonly questions = new Map<string, Obligation>();

  timed<T>(what: keyof Account['ms'], work: () => T): T {
    const started = performance.now();
    const result = work();
    this.ms[what] += performance.now() - started;
    return result;
  }

  /** The search takes no more proposals than it wants, so they are timed one by one. */
  *proposals<P>(choose: () => Iterable<P>): Iterable<P> {
    const all = this.timed('matching', () => choose()[Symbol.iterator]());
    for (;;) {
      const next = this.timed('matching', () => all.next());
      if (next.done === true) return;
      this.proposed += 1;
      yield next.value;
    }
  }

  conditions<M, H extends ReturnType<ProvenRule<M>['where'][number]['holds']>>(
    where: readonly { readonly name: string; readonly holds: (match: M) => H }[],
  ): typeof where {
    return where.map(({ name, holds }) => ({
      name,
      holds: (match) => {
        const said = this.timed('conditions', () => holds(match));
        if (said.kind === 'ask') this.asks(said.obligations);
        return said;
      },
    }));
  }

  asks(obligations: readonly Obligation[]): readonly Obligation[] {
    for (const each of obligations) this.questions.set(each.id, each);
    return obligations;
  }
}

function watched(rule: Rule, account: Account): Rule {
  if (rule.kind === 'equation') return rule;
  const bounded = (): readonly Obligation[] =>
    account.asks(account.timed('conditions', () => boundedOf(rule)));
  if (rule.kind === 'program') {
    const where = account.conditions(rule.where);
    return {
      ...rule,
      bounded,
      where,
      choose: (program: Program) => account.proposals(() => rule.choose(program)),
    };
  }
  const where = account.conditions(rule.where);
  return {
    ...rule,
    bounded,
    where,
    choose: (site: Site) => account.proposals(() => rule.choose(site)),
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
const accounts = provedRules.map((rule) => ({ rule, account: new Account() }));
const using = accounts.map(({ rule, account }) => watched(rule, account));
const { document, saturated } = await optimizeText(
  { name, machines: Number(flags.machines) },
  shippedText(name),
  undefined,
  using,
);

const solver = createSolver({ workersMax: 1 });
await solver.warm();
for (const { rule, account } of accounts) {
  const started = performance.now();
  if (rule.kind !== 'equation') await solver.checkMany([...account.questions.values()]);
  else
    await saturate(saturated.space.base, {
      rules: [rule],
      solver,
      limits: searchLimits,
      rate: () => 1,
    });
  account.ms[rule.kind === 'equation' ? 'matching' : 'solver'] = performance.now() - started;
}
await solver.dispose();

const { search } = document;
const rows = accounts.map(({ rule, account: { proposed, questions, ms } }) => {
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
