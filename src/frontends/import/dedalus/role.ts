/** Translates the program of one role into statements of our language, still without types. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { camelCase, claimName } from '../../../base/unused-name.ts';
import { type Expression, int, variable } from '../../../language/ir/expression.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { expressionWords } from '../../../language/syntax/parse/keywords.ts';
import type { Origin } from '../importer.ts';
import type { Channel, Mapping } from './channels.ts';
import { alternatingRules } from './hazards.ts';
import type { Input, Row } from './inputs.ts';
import { report } from './messages.ts';
import { normalize, partsOf } from './normalize.ts';
import { isFalseWhenSettled, type RoleFacts, requiredInputs } from './settled.ts';
import {
  arityOf,
  atom,
  atomsOf,
  condition,
  type Declaration,
  declarationsOf,
  type Item,
  isPositive,
  LESS_THAN,
  type Literal,
  plain,
  type Remark,
  type Rule,
  rulesOf,
} from './syntax.ts';
import { type RoleWiring, readExpression, type Wiring } from './wiring.ts';

export type Statement =
  | Rule
  | Remark
  | { readonly kind: 'persist'; readonly relation: string; readonly origin: Origin }
  | {
      readonly kind: 'timer';
      readonly relation: string;
      readonly periodMs: Expression;
      readonly origin: Origin;
    }
  | {
      readonly kind: 'static' | 'init';
      readonly relation: string;
      readonly rows: readonly Row[];
      readonly origin: Origin;
    };

export interface RoleSource {
  readonly name: string;
  readonly wiring: RoleWiring;
  readonly items: readonly Item[];
  /** The inputs that rules read, other than channels. */
  readonly inputs: ReadonlyMap<string, Input>;
}

export interface Role extends RoleSource {
  readonly statements: readonly Statement[];
  /** Returns the name that a relation of the source has in the statements. */
  readonly renamed: (relation: string) => string;
}

export interface Surroundings {
  readonly wiring: Wiring;
  readonly channels: readonly Channel[];
  /** The keywords, and the names of all parameters, functions, roles and channels. */
  readonly globals: ReadonlySet<string>;
  readonly parameters: ReadonlySet<string>;
  readonly diagnostics: Diagnostic[];
}

/** The period with which a `:~` rule repeats while it holds without input. */
const defaultResendMs = 100;

export function translateRole(source: RoleSource, surroundings: Surroundings): Role {
  return new RoleTranslation(source, surroundings).role();
}

class RoleTranslation {
  readonly #source: RoleSource;
  readonly #surroundings: Surroundings;
  readonly #rules: readonly Rule[];
  readonly #taken: Set<string>;
  readonly #names = new Map<string, string>();
  /** For each channel with a mapping, the relation of the facts that it is about to send. */
  readonly #outgoing = new Map<string | undefined, string>();
  readonly #constants = new Map<string, Expression>();
  /** The timer of each period. Their timers start together, so equal periods fire together. */
  readonly #timers = new Map<string, string>();

  constructor(source: RoleSource, surroundings: Surroundings) {
    this.#source = source;
    this.#surroundings = surroundings;
    this.#rules = rulesOf(source.items);
    const relations = source.items.flatMap((item) => ('relation' in item ? [item.relation] : []));
    this.#taken = new Set([...surroundings.globals, ...relations]);
  }

  role(): Role {
    const { items } = this.#source;
    // Declarations come first, because they decide the names that the rules use.
    const declared = new Map<Item, readonly Statement[]>();
    for (const each of declarationsOf(items, 'input', 'static', 'async')) {
      declared.set(each, this.#declare(each));
    }
    const statements = items.flatMap((item): readonly Statement[] => {
      if (item.kind === 'comment' || item.kind === 'blank') return [item];
      if (item.kind === 'rule') return this.#rule(item);
      if (item.kind === 'output') return this.#output(item);
      if (item.kind !== 'persist') return declared.get(item) ?? [];
      if (this.#alwaysHolds(item.relation)) return [];
      return [{ kind: 'persist', relation: this.#name(item.relation), origin: item.origin }];
    });
    const renamed = (relation: string): string => this.#name(relation);
    return { ...this.#source, statements: this.#withResends(statements), renamed };
  }

  #newRelation(hint: string): string {
    return claimName(hint, this.#taken);
  }

  #name(relation: string): string {
    const clashes = this.#surroundings.globals.has(relation);
    const name = this.#names.get(relation) ?? (clashes ? this.#newRelation(relation) : relation);
    this.#names.set(relation, name);
    return name;
  }

  #isPersisted(relation: string): boolean {
    return declarationsOf(this.#source.items, 'persist').some((each) => each.relation === relation);
  }

  /** True if rules, `.persist` or a log need a relation of its own beside the declared source. */
  #isLocal(relation: string): boolean {
    const { wiring, inputs, items } = this.#source;
    const isDerived = this.#rules.some(
      (rule) => rule.operator !== ':~' && rule.relation === relation,
    );
    const isLogged = wiring.outputs[relation] === 'durable';
    const isAsync = declarationsOf(items, 'async').some((each) => each.relation === relation);
    const hasTwoSources = isAsync && inputs.has(relation);
    const accumulates = this.#isPersisted(relation) && !isConstant(inputs.get(relation));
    return isDerived || isLogged || hasTwoSources || accumulates;
  }

  #alwaysHolds(relation: string): boolean {
    return isConstant(this.#source.inputs.get(relation)) && !this.#isLocal(relation);
  }

  #declare(declaration: Declaration): readonly Statement[] {
    const { relation } = declaration;
    const isHere = (end: Channel['to']): boolean => end.declaration === declaration;
    const sent = this.#surroundings.channels.filter(({ from }) => isHere(from));
    const received = this.#surroundings.channels.filter(({ to }) => isHere(to));
    const notes = [
      ...sent.map(({ name, to }) => `goes to \`${to.role}\`${asName(name, relation)}`),
      ...received.map(({ name, from }) => `comes from \`${from.role}\`${asName(name, relation)}`),
    ];
    const input = this.#source.inputs.get(relation);
    // The wiring file gives one meaning to all `.input` declarations of a relation.
    const first = declarationsOf(this.#source.items, 'input', 'static').find(
      (each) => each.relation === relation,
    );
    if (notes.length === 0)
      return input && first === declaration ? this.#input(declaration, input) : [];
    return [
      note(`\`${relation}\` ${notes.join(' and ')}.`),
      ...received.flatMap((channel) => this.#receive(channel, received.length === 1)),
      ...sent.flatMap((channel) => this.#send(channel)),
    ];
  }

  #receive({ name, to, origin }: Channel, isOnly: boolean): readonly Statement[] {
    if (isOnly && to.mapping === undefined && !this.#isLocal(to.relation)) {
      this.#names.set(to.relation, name);
      return [];
    }
    const arity = arityOf(this.#rules, to.relation);
    if (arity === undefined) return [];
    const columns = Array.from({ length: arity }, (_, column) => variable(`x${column + 1}`));
    const mapping = to.mapping ?? { from: columns, to: columns, test: undefined, origin };
    return this.#normalized(mappingRule(':-', name, this.#name(to.relation), mapping));
  }

  /** With a mapping, the rules derive a relation of outgoing facts, and one more rule sends them. */
  #send({ name, from }: Channel): readonly Statement[] {
    if (from.mapping === undefined) return [];
    const outgoing = this.#newRelation(camelCase(name, 'unsent'));
    this.#outgoing.set(name, outgoing);
    return this.#normalized(mappingRule(':~', outgoing, name, from.mapping));
  }

  #input({ relation }: Declaration, input: Input): readonly Statement[] {
    const path = ['roles', this.#source.name, 'inputs', relation];
    const origin = this.#surroundings.wiring.keyAt(path);
    const define = (values: Row, ...body: readonly Literal[]): readonly Rule[] => {
      const head = { relation: this.#name(relation), args: values.map(plain) };
      return this.#normalized({ kind: 'rule', operator: ':-', ...head, body, origin });
    };
    const standsFor = (kind: 'role' | 'timer', name: string, values: Row): readonly Statement[] => {
      if (this.#isLocal(relation)) return define(values, atom(name, values));
      this.#names.set(relation, name);
      return name === relation ? [] : [note(`\`${relation}\` is the ${kind} \`${name}\`.`)];
    };
    switch (input.kind) {
      case 'none':
        return [note(`The input \`${relation}\` supplies no facts.`)];
      case 'members':
        return standsFor('role', input.role, [variable('member')]);
      case 'range':
        return define([input.value], atom(LESS_THAN, [input.index, input.limit]));
      case 'initially':
        return [{ kind: 'init', relation: this.#name(relation), rows: input.rows, origin }];
      case 'timer': {
        const period = printExpression(input.periodMs);
        const shared = this.#timers.get(period);
        if (shared !== undefined) return standsFor('timer', shared, []);
        const timer = this.#isLocal(relation) ? this.#newRelation(relation) : this.#name(relation);
        this.#timers.set(period, timer);
        return [{ ...input, relation: timer, origin }, ...standsFor('timer', timer, [])];
      }
      case 'always': {
        const values = input.rows.flat();
        const [value, ...others] = values;
        const isSingle =
          value !== undefined && others.length === 0 && arityOf(this.#rules, relation) === 1;
        if (isSingle && !this.#isLocal(relation)) {
          this.#constants.set(this.#name(relation), value);
          const text = printExpression(value);
          return text === relation ? [] : [note(`\`${relation}\` is \`${text}\`.`)];
        }
        const usesMe = values.flatMap(partsOf).some(({ kind }) => kind === 'me');
        if (usesMe || this.#isLocal(relation)) return input.rows.flatMap((row) => define(row));
        return [{ kind: 'static', relation: this.#name(relation), rows: input.rows, origin }];
      }
    }
  }

  #output({ relation }: Declaration): readonly Statement[] {
    const fates = { drop: 'left out', keep: 'an ordinary relation', durable: 'a log on disk' };
    const fate = new Map(Object.entries(this.#source.wiring.outputs)).get(relation) ?? 'drop';
    return [note(`The output \`${relation}\` is ${fates[fate]}.`)];
  }

  #rule(rule: Rule): readonly Statement[] {
    const { name: role, wiring } = this.#source;
    if (isDropped(rule, this.#rules, wiring))
      return [note(`A rule for \`${rule.relation}\` is left out.`)];
    this.#checkIndex(rule);
    const body = rule.body.map((literal): Literal => {
      if (!('relation' in literal) || literal.relation === LESS_THAN) return literal;
      const isFlushed = literal.kind === 'atom' && wiring.stable.includes(literal.relation);
      const kind = isFlushed ? 'stable' : literal.kind;
      return { ...literal, kind, relation: this.#name(literal.relation) };
    });
    if (rule.operator !== ':~')
      return this.#normalized({ ...rule, relation: this.#name(rule.relation), body });
    const channel = this.#surroundings.channels.find(
      ({ from }) => from.role === role && from.relation === rule.relation,
    )?.name;
    const outgoing = this.#outgoing.get(channel);
    if (outgoing !== undefined)
      return this.#normalized({ ...rule, operator: ':-', relation: outgoing, body });
    return this.#normalized({ ...rule, relation: channel ?? rule.relation, body });
  }

  #checkIndex({ args, body, origin }: Rule): void {
    if (!args.some(({ aggregate }) => aggregate === 'index')) return;
    const { diagnostics } = this.#surroundings;
    const hasGroups = args.some(({ aggregate }) => aggregate !== null && aggregate !== 'index');
    const isIncremental = body.every(
      (each) => !('relation' in each) || (isPositive(each) && this.#isPersisted(each.relation)),
    );
    if (!isIncremental || hasGroups) {
      diagnostics.push(report('DD0021', origin, {}));
      return;
    }
    diagnostics.push(
      report('DD0004', origin, {
        what: '`index()` over persisted relations',
        why: 'each fact keeps the number of its arrival, which a set of facts does not remember',
        instead:
          'number the facts in the tick in which they arrive, add a counter, and persist the result',
      }),
    );
  }

  #normalized(rule: Rule): readonly Rule[] {
    return normalize(rule, {
      reserved: new Set([...expressionWords, ...this.#surroundings.parameters]),
      constants: this.#constants,
      newRelation: (hint) => this.#newRelation(hint),
      diagnostics: this.#surroundings.diagnostics,
    });
  }

  /** Repeats each `:~` rule that may hold in a settled state on a timer. */
  #withResends(statements: readonly Statement[]): readonly Statement[] {
    const role = this.#source.name;
    const { resend } = this.#source.wiring;
    const { wiring, channels, diagnostics } = this.#surroundings;
    const timers = [...this.#timers.values()];
    const kept = statements.flatMap((each) =>
      each.kind === 'persist' || each.kind === 'static' ? [each.relation] : [],
    );
    const facts: RoleFacts = {
      rules: rulesOf(statements).filter(({ operator }) => operator !== ':~'),
      inputs: new Set([...channels.map(({ name }) => name), ...timers]),
      lasting: new Set([...Object.keys(wiring.roles), ...kept]),
    };
    this.#checkTimers(rulesOf(statements), facts, timers);
    for (const { origin, relation } of alternatingRules(facts))
      diagnostics.push(report('DD0026', origin, { name: relation }));
    const toRepeat = rulesOf(statements).filter(
      (rule) => rule.operator === ':~' && !isFalseWhenSettled(rule, facts),
    );
    if (resend === 'never' || toRepeat.length === 0) return statements;
    const path = ['roles', role, 'resend'];
    const given = resend ? readExpression(resend, { wiring, path, diagnostics }) : undefined;
    const periodMs = given ?? int(defaultResendMs);
    const timer = this.#newRelation('resend');
    const repeated = statements.flatMap((rule): readonly Statement[] => {
      if (rule.kind !== 'rule' || !toRepeat.includes(rule)) return [rule];
      if (resend === undefined)
        diagnostics.push(report('DD0020', rule.origin, { name: rule.relation, role, timer }));
      return [rule, { ...rule, body: [atom(timer, []), ...rule.body] }];
    });
    const origin = wiring.valueAt(path);
    return [{ kind: 'timer', relation: timer, periodMs, origin }, ...repeated];
  }

  #checkTimers(rules: readonly Rule[], facts: RoleFacts, all: readonly string[]): void {
    const inputsOf = requiredInputs(facts);
    for (const rule of rules) {
      const timers = all.filter((timer) => inputsOf(rule).has(timer));
      if (timers.length > 1)
        this.#surroundings.diagnostics.push(report('DD0023', rule.origin, { timers }));
    }
  }
}

/** True for a rule that only feeds an output which the wiring file drops. */
export function isDropped(rule: Rule, rules: readonly Rule[], wiring: RoleWiring): boolean {
  const isRead = rules.flatMap(atomsOf).some(({ relation }) => relation === rule.relation);
  return rule.operator !== ':~' && wiring.outputs[rule.relation] === 'drop' && !isRead;
}

function isConstant(input: Input | undefined): boolean {
  return input?.kind === 'always' || input?.kind === 'members' || input?.kind === 'range';
}

function mappingRule(
  operator: Rule['operator'],
  read: string,
  relation: string,
  mapping: Mapping,
): Rule {
  const { from, to, test, origin } = mapping;
  const body = [atom(read, from), ...(test === undefined ? [] : [condition(test)])];
  return { kind: 'rule', operator, relation, args: to.map(plain), body, origin };
}

function note(text: string): Remark {
  return { kind: 'comment', text, isTrailing: false };
}

function asName(channel: string, relation: string): string {
  return channel === relation ? '' : ` as \`${channel}\``;
}
