/**
 * The variables that a flow captures from the function around it. Those that come from the command
 * line or a socket have no value in the source, so the wiring file or their type and name decide.
 */

import { didYouMean } from '../../../base/suggest.ts';
import { assumption, Refusal, refuse } from './messages.ts';
import type { Path } from './paths.ts';
import { descendants, isCapitalized, type Node, optional } from './rust/syntax.ts';
import { membersOf, type Role, type Round, type System, sizeOf } from './system.ts';
import { apply, atom, binary, constant, ME, type Term, test, variable } from './terms.ts';
import { ANY, INT, NATURAL, STRING, type Type } from './types.ts';
import { conform, literal, NONE, scalar, some, type Value } from './values.ts';
import { invalidWiring, type Setting } from './wiring.ts';

export interface Surroundings {
  readonly system: System;
  readonly round: Round;
  readonly role: Role;
  readonly path: Path;
  /** The expression whose items are streamed, if the operator is `source_iter`. */
  readonly iterated: Node | undefined;
  readonly evaluate: (node: Node) => Value;
}

/** Returns the last parameter or `let` before `use` that binds a name. */
export function declarationOf(role: Role, name: string, use: Node): Node | undefined {
  return role.flow.surroundings.findLast((node) => {
    const pattern = optional(node, 'pattern');
    const isEarlier = node.source === use.source && node.span.end <= use.span.start;
    return (
      isEarlier && pattern !== undefined && descendants(pattern).some(({ text }) => text === name)
    );
  });
}

/** Reads `name` or `name.field`. Returns undefined if the interpreter can evaluate the node. */
export function captured(around: Surroundings, node: Node): Value | undefined {
  const { system, round, role } = around;
  const names = node.text.split(/\s*\.\s*/);
  const root = names[0] ?? '';
  const last = names.at(-1) ?? root;
  if (!names.every((name) => /^\w+$/.test(name))) return undefined;
  const wired = Object.entries(system.wiring.values).find(([key]) => key === last);
  if (wired !== undefined) {
    round.valuesUsed.add(last);
    return valueFor(around, last, wired[1]);
  }
  const declaration = declarationOf(role, root, node);
  if (declaration === undefined && isItem(system, root, node)) return undefined;
  const isWhole = declaration && optional(declaration, 'pattern')?.text === root;
  const initializer = isWhole ? optional(declaration, 'value') : undefined;
  let type = isWhole ? system.crate.typeAt(optional(declaration, 'type')) : ANY;
  const mayBeStale = declaration !== undefined && isChanged(role, declaration, root);
  if (initializer !== undefined && !mayBeStale) {
    const value = evaluated(around, initializer);
    if (value !== undefined) return names.length === 1 ? conform(value, type, node) : undefined;
    // `let options = Options::parse()` says its type.
    const owner = /^([A-Z]\w*)::/.exec(initializer.text)?.[1];
    if (type === ANY && owner !== undefined) type = system.crate.typeAtPath([owner], [], node);
  }
  type = names.slice(1).reduce(fieldType, type);
  const bindsSocket = /\bbind_\w+\(/.test(declaration?.text ?? '');
  const setting = bindsSocket ? { own: 'address' as const } : guess(around, last, type, node);
  if (typeof setting === 'number' && initializer && evaluated(around, initializer)) {
    refuse(
      node,
      `the captured variable \`${last}\``,
      'the statements between its `let mut` and the flow may change it, and they are not run',
      `define it with one \`let\`, or give \`values: {${last}: ..}\` in a wiring file`,
    );
  }
  const message = `\`${last}\` is taken to be ${describe(setting)}`;
  const help = `to change that, give \`values: {${last}: ..}\` in a wiring file`;
  round.warnings.push(assumption(node, message, help));
  return valueFor(around, last, setting);
}

function fieldType(owner: Type, field: string): Type {
  return (owner.kind === 'product' && owner.fields.get(field)) || ANY;
}

/** True if a name is a definition or an import, and so is not a variable. */
function isItem({ crate }: System, name: string, at: Node): boolean {
  const { items, rest } = crate.resolve([name], at);
  const isLibraryFunction = name === 'drop' || name === 'identity';
  return isCapitalized(name) || isLibraryFunction || items.length > 0 || rest.length > 1;
}

/** True if a `let mut` is used before the flow, so that its initializer may be out of date. */
function isChanged({ flow }: Role, declaration: Node, name: string): boolean {
  const between = declaration.source.text.slice(declaration.span.end, flow.at.span.start);
  return /^let\s+mut\b/.test(declaration.text) && between.split(/\W+/).includes(name);
}

/** Returns undefined, and takes back its warnings, if the initializer has no translation. */
function evaluated({ evaluate, round }: Surroundings, initializer: Node): Value | undefined {
  const warnings = round.warnings.length;
  try {
    return evaluate(initializer);
  } catch (thrown) {
    if (!(thrown instanceof Refusal) || thrown.varies) throw thrown;
    round.warnings.length = warnings;
    return undefined;
  }
}

const ownIdentifier =
  /^((self|my|own|local|this|node|replica|server|member)_)?(id|index|idx|name)$/;
const ownAddress = /^(self|my|own|local|this)_|^(addr|address|me)$/;
const ringNeighbor = /peer|neighbo|next|other/;
const duration = /interval|period|timeout|_ms$/;
const quantity = /^(num|n)_|_count$/;
const guessedDurationMs = 100;

/** Guesses the value of a captured variable from its declared type, or else from its name. */
function guess(around: Surroundings, name: string, declared: Type, at: Node): Setting {
  const { system, role } = around;
  const others = system.roles.filter((each) => each !== role);
  const named = system.roles.find((each) => name.includes(each.name));
  const isPeer = /peer|neighbo|replica/.test(name);
  const counterpart = !isPeer && others.length === 1 ? others[0] : undefined;
  const target = (named ?? counterpart ?? role).name;
  const isOwn = ownIdentifier.test(name);
  switch (kindOf(declared) ?? kindByName(around, name, at)) {
    case 'addresses':
      return target === role.name ? { others: target } : { all: target };
    case 'optional address':
      return { seed: target };
    case 'address':
      if (ownAddress.test(name)) return { own: 'address' };
      return target === role.name && ringNeighbor.test(name) ? { next: target } : { first: target };
    case 'int':
      if (isOwn) return { own: 'index' };
      return duration.test(name) ? guessedDurationMs : 1;
    default:
      if (isOwn && declared.kind === 'string') return { own: 'name' };
      refuse(
        at,
        `the captured variable \`${name}\``,
        'its value is not in the source',
        `give \`values: {${name}: ..}\` in a wiring file, or define it with \`let\``,
      );
  }
}

function kindOf(type: Type): string | undefined {
  if (type.kind === 'any' || type.kind === 'opaque') return undefined;
  if ('item' in type && type.item.kind === 'address') return 'addresses';
  // The second variant of an `Option` is `Some`.
  const content = type.kind === 'enum' ? type.variants[1]?.fields.get('0') : undefined;
  return content?.kind === 'address' ? 'optional address' : type.kind;
}

/** True if `source_iter` streams the variable at `use`, directly or through `let`. */
function isStreamed(role: Role, expression: Node | undefined, use: Node): boolean {
  if (expression === undefined) return false;
  const text = expression.text.replace(/\.(clone|into_iter)\(\)$/, '');
  const declaration = declarationOf(role, text, expression);
  return text === use.text || isStreamed(role, declaration && optional(declaration, 'value'), use);
}

function kindByName({ system, role, iterated }: Surroundings, name: string, at: Node): string {
  const roles = system.roles.map((each) => each.name);
  const commonNouns = 'addr|address|peer|server|replica|member|node|neighbou?r|leader|seed';
  const nouns = [commonNouns, ...roles].join('|');
  if (quantity.test(name)) return 'int';
  const namesOneNode = new RegExp(`(${nouns})$`).test(name);
  const namesSeveral = new RegExp(`(${nouns})(e?s|_list)$`).test(name) && !name.endsWith('address');
  if (namesSeveral) return 'addresses';
  const isIterated = isStreamed(role, iterated, at);
  if (namesOneNode) return isIterated ? 'optional address' : 'address';
  return isIterated ? 'unknown' : 'int';
}

function describe(setting: Setting): string {
  if (typeof setting !== 'object') return `a parameter with the value ${setting}`;
  if ('own' in setting) return `each member's own ${setting.own}`;
  if (setting.first) return `the first member of \`${setting.first}\``;
  if (setting.next) return `the next member of \`${setting.next}\`, in a ring`;
  if (setting.seed) return `the first member of \`${setting.seed}\`, and \`None\` at that member`;
  return setting.all
    ? `all members of \`${setting.all}\``
    : `the other members of \`${setting.others}\``;
}

const ORDINAL = apply('ordinal', ME);

function valueFor(around: Surroundings, name: string, setting: Setting): Value {
  const { system, round, role } = around;
  if (typeof setting === 'number') {
    round.parameters.set(name, setting);
    return scalar({ kind: 'name', name }, setting < 0 ? INT : NATURAL);
  }
  if (typeof setting !== 'object') return literal(setting);
  if ('own' in setting) {
    if (setting.own === 'address') return scalar(ME, { kind: 'address', role: role.name });
    return setting.own === 'index'
      ? scalar(ORDINAL, NATURAL)
      : scalar(apply('str', ORDINAL), STRING);
  }
  const [selection = '', target = ''] = Object.entries(setting)[0] ?? [];
  const roles = system.roles.map((each) => each.name);
  if (!roles.includes(target)) {
    const [help = `the roles are ${roles.join(', ')}`] = didYouMean(target, roles);
    invalidWiring(system.wiring.originOf(['values', name]), `there is no role \`${target}\``, help);
  }
  return selected(around, selection, target);
}

/** Returns the members of the role `target` that a selection of the wiring file stands for. */
function selected({ round, role, path }: Surroundings, selection: string, target: string): Value {
  const isOwn = target === role.name;
  const size = sizeOf(target);
  // A selection is of interest only if the role has this many members.
  const needed = { next: 2, all: 3, others: 3, seed: isOwn ? 3 : 1 }[selection] ?? 1;
  if (needed > (round.sizes.get(target) ?? 1)) round.sizes.set(target, needed);
  const member = (conditions: (address: Term) => readonly Term[]): Value => {
    const type: Type = { kind: 'address', role: target };
    const address = variable(isOwn ? 'peer' : target, type);
    path.body.push(atom(membersOf(target), [address]), ...conditions(address).map(test));
    path.positions.push(address);
    return scalar(address, type);
  };
  const nth = (index: Term): Value =>
    member((each) => [binary('==', apply('ordinal', each), index)]);
  const [zero, one] = [constant(0), constant(1)];
  if (selection === 'first') return nth(zero);
  if (selection === 'next') return nth(binary('%', binary('+', ORDINAL, one), size));
  if (selection === 'seed') {
    const isSeedItself = isOwn && !path.holds(binary('!=', ORDINAL, zero));
    return isSeedItself ? NONE : some(nth(zero));
  }
  if (selection === 'all' || !isOwn)
    return { kind: 'iterator', next: () => member(() => []), size, nth };
  return {
    kind: 'iterator',
    next: () => member((each) => [binary('!=', each, ME)]),
    size: binary('-', size, one),
    nth: (index) => nth(apply('if', binary('<', index, ORDINAL), index, binary('+', index, one))),
  };
}
