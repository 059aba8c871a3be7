/** Writes the draft of a wiring file, with everything that the source lets us infer. */

import type { Diagnostic } from '../../../base/diagnostic.ts';
import { all, map, type Result } from '../../../base/result.ts';
import { claimName, unusedName } from '../../../base/unused-name.ts';
import { printExpression } from '../../../language/ir/print/expression.ts';
import { reservedWords } from '../../../language/syntax/parse/keywords.ts';
import type { Origin } from '../importer.ts';
import { type DraftRole, draftRole } from './draft-role.ts';
import { indented, quote, scalar, section } from './draft-text.ts';
import { inputForms } from './inputs.ts';
import { type LooseEnd, type Pair, pairEnds, stem } from './pairing.ts';
import { parseDedalus } from './parse.ts';
import { isNull, isTransparent, tupleTypesIn, typeFromRust } from './rust.ts';
import { lowerCamel, type Names, type Port, Setup } from './setup.ts';
import { atomsOf, declarationsOf, type Pipeline, rulesOf } from './syntax.ts';
import { fileName } from './translate.ts';
import { UNKNOWN } from './wiring.ts';

const CLIENT = 'client';

const nameless: Names = { roleAt: () => '', sizeOf: () => '', setting: () => '' };

/** Returns the YAML text, or the syntax errors of the programs. */
export function draftWiring(programs: readonly Origin[]): Result<string, readonly Diagnostic[]> {
  const taken = new Set([...reservedWords, CLIENT]);
  const roles = programs.map((program) =>
    map(parseDedalus(program), (items): DraftRole => {
      const file = fileName(program.source);
      const name = claimName(lowerCamel(file.replace(/\.\w+$/, '')), taken);
      const siblings = programs.filter(({ source }) => fileName(source) === file);
      const block = siblings.length > 1 ? siblings.indexOf(program) + 1 : undefined;
      return { name, file, block, items, rules: rulesOf(items) };
    }),
  );
  return map(all(roles), (parsed) => new Draft(parsed).text());
}

/** Returns the declarations of a role through which its rules send, or receive. */
function looseEnds(
  { name: role, items, rules }: DraftRole,
  direction: 'sink' | 'source',
): readonly LooseEnd[] {
  const arityOf = (relation: string): number | undefined => {
    if (direction === 'source')
      return rules.flatMap(atomsOf).find((each) => each.relation === relation)?.args.length;
    const sending = rules.find((rule) => rule.operator === ':~' && rule.relation === relation);
    // The first argument of a send is the address.
    return sending && sending.args.length - 1;
  };
  const kinds = direction === 'source' ? (['async', 'input'] as const) : (['async'] as const);
  return declarationsOf(items, ...kinds).flatMap((declaration) => {
    const arity = arityOf(declaration.relation);
    const pipeline = declaration[direction];
    const setup = pipeline && new Setup(pipeline);
    // A stream without columns is a timer.
    const isEnd = declaration.kind === 'async' || (setup?.isStream() && arity !== 0);
    if (arity === undefined || !isEnd || isNull(pipeline)) return [];
    return [{ role, declaration, arity, port: setup?.port() }];
  });
}

function externalRole(name: string): readonly string[] {
  const hint =
    '# No file has this role. If it answers clients, give it a `size` and `rules` instead.';
  const entry = section(name, ['external: true']);
  return name === CLIENT ? entry : [hint, ...entry];
}

/** A column of a channel from outside. `issued` is what a client puts into it. */
interface RequestColumn {
  readonly name: string;
  readonly type: string;
  readonly issued: string;
}

class Draft {
  readonly #roles: readonly DraftRole[];
  readonly #senders: readonly LooseEnd[];
  readonly #receivers: readonly LooseEnd[];
  readonly #pairs: readonly Pair[];
  readonly #params = new Map<string, string>();
  readonly #external = new Set<string>();
  readonly #channels = new Set<string>();
  readonly #names: Names = {
    roleAt: (port) => this.#roleAt(port),
    sizeOf: (role) =>
      this.#params.has(`${role}Count`) ? `${role}Count` : this.#names.setting(`${role}Count`),
    setting: (name) => {
      if (!this.#params.has(name)) this.#params.set(name, `${UNKNOWN} # an integer`);
      return name;
    },
  };

  constructor(roles: readonly DraftRole[]) {
    this.#roles = roles;
    this.#senders = roles.flatMap((role) => looseEnds(role, 'sink'));
    this.#receivers = roles.flatMap((role) => looseEnds(role, 'source'));
    const roleNames = roles.map(({ name }) => name);
    this.#pairs = pairEnds(this.#senders, this.#receivers, roleNames);
  }

  text(): string {
    for (const { name, items } of this.#roles) {
      // A role that reads its own index has several members.
      const hasIndex = declarationsOf(items, 'input').some(
        ({ source }) => source && new Setup(source).input(nameless) === 'me',
      );
      this.#params.set(`${name}Count`, `${hasIndex ? 3 : 1} # a guess`);
    }
    const requests = this.#receivers.filter((end) => this.#pairs.every(({ to }) => to !== end));
    const replies = this.#senders.filter((end) => this.#pairs.every(({ from }) => from !== end));
    const outside = new Map([...requests, ...replies].map((end) => [end, this.#channelName(end)]));
    const channels = [
      ...requests.flatMap((end) => this.#request(end, outside.get(end) ?? '')),
      ...this.#pairs.flatMap(({ from, to }) => this.#channel(this.#channelName(to), from, to, [])),
      ...replies.flatMap((end) => this.#channel(outside.get(end) ?? '', end, undefined, [])),
    ];
    const ends = this.#receivers.map(({ declaration }) => declaration);
    const roles = this.#roles.flatMap((role) =>
      section(role.name, draftRole(role, ends, this.#names)),
    );
    const external = [...this.#external].flatMap(externalRole);
    const workload = this.#workload(requests, replies, outside);
    const params = [...this.#params].map(([name, value]) => `${name}: ${value}`);
    const blocks = [
      [
        `# A draft of the wiring. Replace each ${UNKNOWN}, and review the rest, which is inferred.`,
        '# docs/reference/importing.md#dedalus describes every key.',
      ],
      section('params', params),
      [`# An input is ${inputForms}.`, ...section('roles', [...external, ...roles])],
      [
        '# `send` and `receive` say what a pipeline does: `same` if it only encodes or decodes, or a',
        '# mapping such as `(a, b) -> (a, f(b))`. The first column of a `send` mapping is the address.',
        '# A channel may lose, repeat and reorder messages, unless it has `declare: reliable ordered`.',
        ...section('channels', channels),
      ],
      workload,
    ];
    return blocks
      .filter((lines) => lines.length > 0)
      .map((lines) => `${lines.join('\n')}\n`)
      .join('\n');
  }

  /** Issues each request of the clients. The first reply to the clients completes all of them. */
  #workload(
    requests: readonly LooseEnd[],
    replies: readonly LooseEnd[],
    channelOf: ReadonlyMap<LooseEnd, string>,
  ): readonly string[] {
    const isClient = ({ port }: LooseEnd): boolean => this.#roleAt(port) === CLIENT;
    const reply = replies.find(isClient);
    const wildcards = Array(reply?.arity ?? 0).fill('_');
    const until = reply ? `${channelOf.get(reply)}(${wildcards.join(', ')})` : UNKNOWN;
    const commands = requests.filter(isClient).map((end) => {
      const args = this.#requestColumns(end).map(({ issued }) => issued);
      return `issue ${channelOf.get(end)}(${args.join(', ')}) to ${end.role} until ${until}`;
    });
    if (commands.length === 0 || replies.length === 0) return [];
    return [
      '# What clients send, and the reply that completes a command, as in a `workload` block.',
      'workload: |',
      ...indented([...commands, 'clients 64']),
    ];
  }

  /** Returns the role behind a port, or the clients. One that no file has is external. */
  #roleAt(port: Port | undefined): string {
    const group = stem(port?.group ?? CLIENT);
    const usesPort = (end: LooseEnd): boolean =>
      port !== undefined && end.port?.group === port.group;
    const pair = this.#pairs.find(({ from, to }) => usesPort(from) || usesPort(to));
    const peer = pair && (usesPort(pair.from) ? pair.to.role : pair.from.role);
    const role = this.#roles.find(({ name }) => stem(name) === group)?.name ?? peer;
    if (role !== undefined) return role;
    const name = lowerCamel((port?.group ?? CLIENT).replace(/s$/, ''));
    this.#external.add(name);
    return name;
  }

  #channelName({ declaration }: LooseEnd): string {
    const others = [...reservedWords, CLIENT, ...this.#roles.map(({ name }) => name)];
    const name = unusedName(declaration.relation, new Set([...others, ...this.#channels]));
    this.#channels.add(name);
    return name;
  }

  #channel(
    name: string,
    from: LooseEnd | undefined,
    to: LooseEnd | undefined,
    more: readonly string[],
  ): readonly string[] {
    const place = (end: LooseEnd | undefined, other: LooseEnd | undefined): string => {
      if (end === undefined) return this.#roleAt(other?.port);
      return end.declaration.relation === name
        ? end.role
        : `${end.role}.${end.declaration.relation}`;
    };
    const mapping = (key: string, pipeline: Pipeline | undefined): readonly string[] =>
      isTransparent(pipeline) ? [] : [...quote(pipeline), `${key}: ${UNKNOWN}`];
    const ends = [`from: ${place(from, to)}`, `to: ${place(to, from)}`];
    const rest = [
      ...mapping('send', from?.declaration.sink),
      ...mapping('receive', to?.declaration.source),
      ...more,
    ];
    return rest.length === 0
      ? [`${name}: { ${ends.join(', ')} }`]
      : section(name, [...ends, ...rest]);
  }

  #request(end: LooseEnd, name: string): readonly string[] {
    const columns = this.#requestColumns(end);
    const key = columns.filter(({ issued }) => issued === 'me' || issued === 'id');
    const types = new Map(columns.map((column) => [column.name, column.type]));
    const entries = [`columns: ${scalar(types)}`];
    if (key.length === 2 && this.#roleAt(end.port) === CLIENT) {
      const keyNames = key.map((column) => column.name).join(', ');
      entries.push(`declare: key (${keyNames}) # clients never reuse an id`);
    }
    return this.#channel(name, undefined, end, entries);
  }

  /** Guesses the columns of a channel from outside, and what a client puts into each. */
  #requestColumns({ role, declaration, arity }: LooseEnd): readonly RequestColumn[] {
    const rules = this.#roles.find(({ name }) => name === role)?.rules ?? [];
    const uses = rules.flatMap(atomsOf).filter(({ relation }) => relation === declaration.relation);
    const rust = tupleTypesIn(declaration.sink, declaration.source).find(
      ({ length }) => length === arity,
    );
    const sends = rules.filter(({ operator }) => operator === ':~');
    const addresses = sends.flatMap(({ args }) => args[0]?.of.map(printExpression) ?? []);
    const taken = new Set(reservedWords);
    const issuedBefore = new Set<string>();
    return Array.from({ length: arity }, (_, index) => {
      const variable = uses.map(({ args }) => args[index]).find((arg) => arg?.kind === 'variable');
      const name = claimName(variable?.name ?? 'value', taken);
      const written = typeFromRust(rust?.[index] ?? '_');
      const type = written === '_' ? 'int' : written.replaceAll('_', 'int');
      const isAddress = /^client(_?id)?$/i.test(name) || addresses.includes(name);
      const choices = {
        int: [...(isAddress ? ['me'] : []), 'id', 'below(10)'],
        string: ['bytes(16)'],
        bool: ['true'],
      }[type] ?? [UNKNOWN];
      const issued = choices.find((each) => !issuedBefore.has(each)) ?? choices.at(-1) ?? UNKNOWN;
      issuedBefore.add(issued);
      return { name, type: issued === 'me' ? this.#roleAt(undefined) : type, issued };
    });
  }
}
