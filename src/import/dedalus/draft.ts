/** Writes the draft of a wiring file, with everything that the source lets us infer. */

import { stringify } from 'yaml';
import type { Diagnostic } from '../../base/diagnostic.ts';
import { all, map, type Result } from '../../base/result.ts';
import { unusedName } from '../../base/unused-name.ts';
import { printExpression } from '../../ir/print/expression.ts';
import { reservedWords } from '../../syntax/parse/keywords.ts';
import type { Origin } from '../importer.ts';
import { inputForms } from './inputs.ts';
import { type LooseEnd, type Pair, pairEnds, stem } from './pairing.ts';
import { parseDedalus } from './parse.ts';
import { compact, impurityOf, isNull, isTransparent, tupleTypesIn, typeFromRust } from './rust.ts';
import { lowerCamel, type Names, type Port, Setup } from './setup.ts';
import {
  arityOf,
  atomsOf,
  type Declaration,
  declarationsOf,
  type Item,
  type Pipeline,
  type Rule,
  rulesOf,
} from './syntax.ts';
import { fileName } from './translate.ts';
import { UNKNOWN } from './wiring.ts';

interface DraftRole {
  readonly name: string;
  readonly file: string;
  /** The number of the program within its file, if the file has several. */
  readonly block: number | undefined;
  readonly items: readonly Item[];
  readonly rules: readonly Rule[];
}

const CLIENT = 'client';

/** Returns the YAML text, or the syntax errors of the programs. */
export function draftWiring(programs: readonly Origin[]): Result<string, readonly Diagnostic[]> {
  const taken = new Set([...reservedWords, CLIENT]);
  const roles = programs.map((program) =>
    map(parseDedalus(program), (items): DraftRole => {
      const file = fileName(program.source);
      const name = unusedName(lowerCamel(file.replace(/\.\w+$/, '')), taken);
      taken.add(name);
      const siblings = programs.filter(({ source }) => fileName(source) === file);
      const block = siblings.length > 1 ? siblings.indexOf(program) + 1 : undefined;
      return { name, file, block, items, rules: rulesOf(items) };
    }),
  );
  return map(all(roles), (parsed) => new Draft(parsed).text());
}

const indented = (lines: readonly string[]): readonly string[] => lines.map((line) => `  ${line}`);

function section(key: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${key}:`, ...indented(lines)];
}

const scalar = (value: unknown): string =>
  stringify(value, {
    schema: 'failsafe',
    collectionStyle: 'flow',
    flowCollectionPadding: false,
    lineWidth: 0,
  }).trim();

/** Quotes a pipeline in a comment, and says if it has no translation. */
function quote(pipeline: Pipeline | undefined): readonly string[] {
  if (pipeline === undefined) return [];
  const impurity = impurityOf(pipeline);
  const warning = `# This pipeline has no counterpart (${impurity}). The import explains how to replace it.`;
  return [`# Rust: ${pipeline.code.trim().replace(/\s+/g, ' ')}`, ...(impurity ? [warning] : [])];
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
    const ends = (direction: 'sink' | 'source'): readonly LooseEnd[] =>
      roles.flatMap(({ name: role, items, rules }) =>
        declarationsOf(items, 'async', direction === 'source' ? 'input' : 'async').flatMap(
          (declaration) => {
            const { relation, [direction]: pipeline } = declaration;
            const sending = rules.find(
              (rule) => rule.operator === ':~' && rule.relation === relation,
            );
            const reading = rules.flatMap(atomsOf).find((each) => each.relation === relation);
            const arity =
              direction === 'sink' ? sending && sending.args.length - 1 : reading?.args.length;
            const setup = pipeline && new Setup(pipeline);
            const isEnd = declaration.kind === 'async' || (setup?.isStream() && arity !== 0);
            if (arity === undefined || !isEnd || isNull(pipeline)) return [];
            return [{ role, declaration, arity, port: setup?.port() }];
          },
        ),
      );
    this.#senders = ends('sink');
    this.#receivers = ends('source');
    this.#pairs = pairEnds(
      this.#senders,
      this.#receivers,
      roles.map(({ name }) => name),
    );
  }

  text(): string {
    for (const { name, items } of this.#roles) {
      const hasIndex = declarationsOf(items, 'input').some(
        ({ source }) =>
          source &&
          new Setup(source).input({
            ...this.#names,
            roleAt: () => '',
            sizeOf: () => '',
            setting: () => '',
          }) === 'me',
      );
      this.#params.set(`${name}Count`, `${hasIndex ? 3 : 1} # a guess`);
    }
    const requests = this.#receivers.filter((end) => this.#pairs.every(([, to]) => to !== end));
    const replies = this.#senders.filter((end) => this.#pairs.every(([from]) => from !== end));
    const outside = new Map([...requests, ...replies].map((end) => [end, this.#channelName(end)]));
    const channels = [
      ...requests.flatMap((end) => this.#request(end, outside.get(end) ?? '')),
      ...this.#pairs.flatMap(([from, to]) => this.#channel(this.#channelName(to), from, to, [])),
      ...replies.flatMap((end) => this.#channel(outside.get(end) ?? '', end, undefined, [])),
    ];
    const roles = this.#roles.flatMap((role) => section(role.name, this.#role(role)));
    const external = [...this.#external].flatMap((name) => [
      ...(name === CLIENT
        ? []
        : [
            '# No file has this role. If it answers clients, give it a `size` and `rules` instead.',
          ]),
      ...section(name, ['external: true']),
    ]);
    const reply = replies.find(({ port }) => this.#roleAt(port) === CLIENT);
    const until = reply
      ? `${outside.get(reply)}(${Array(reply.arity).fill('_').join(', ')})`
      : UNKNOWN;
    const commands = requests
      .filter(({ port }) => this.#roleAt(port) === CLIENT)
      .map((end) => {
        const args = this.#requestColumns(end).map(({ issued }) => issued);
        return `issue ${outside.get(end)}(${args.join(', ')}) to ${end.role} until ${until}`;
      });
    const workload = [
      '# What clients send, and the reply that completes a command, as in a `workload` block.',
      'workload: |',
      ...indented([...commands, 'clients 64']),
    ];
    const blocks = [
      [
        `# A draft of the wiring. Replace each ${UNKNOWN}, and review the rest, which is inferred.`,
        '# docs/import-dedalus.md describes every key.',
      ],
      section(
        'params',
        [...this.#params].map(([name, value]) => `${name}: ${value}`),
      ),
      [`# An input is ${inputForms}.`, ...section('roles', [...external, ...roles])],
      [
        '# `send` and `receive` say what a pipeline does: `same` if it only encodes or decodes, or a',
        '# mapping such as `(a, b) -> (a, f(b))`. The first column of a `send` mapping is the address.',
        '# A channel may lose, repeat and reorder messages, unless it has `declare: reliable ordered`.',
        ...section('channels', channels),
      ],
      commands.length === 0 ? [] : workload,
    ];
    return blocks
      .filter((lines) => lines.length > 0)
      .map((lines) => `${lines.join('\n')}\n`)
      .join('\n');
  }

  /** Returns the role behind a port. One that no file has is external. */
  #roleAt(port: Port | undefined): string {
    const group = stem(port?.group ?? CLIENT);
    const ends = this.#pairs.flatMap(
      ([from, to]) =>
        [
          [from, to],
          [to, from],
        ] as const,
    );
    const peer = ends.find(
      ([near]) => near.port !== undefined && near.port.group === port?.group,
    )?.[1].role;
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
    return this.#channel(name, undefined, end, [
      `columns: { ${columns.map((column) => `${column.name}: ${scalar(column.type)}`).join(', ')} }`.replace(
        /: (\S*[(<][^:]*[>)])(?=,| })/g,
        ': "$1"',
      ),
      ...(key.length === 2
        ? [
            `declare: key (${key.map((column) => column.name).join(', ')}) # clients never reuse an id`,
          ]
        : []),
    ]);
  }

  /** Guesses the columns of a channel from outside, and what a client puts into each. */
  #requestColumns({
    role,
    declaration,
    arity,
    port,
  }: LooseEnd): readonly { name: string; type: string; issued: string }[] {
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
      const variables = uses
        .flatMap(({ args }) => args.slice(index, index + 1))
        .filter((arg) => arg.kind === 'variable');
      const name = unusedName(variables[0]?.name ?? 'value', taken);
      taken.add(name);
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
      return { name, type: issued === 'me' ? this.#roleAt(port) : type, issued };
    });
  }

  #role(role: DraftRole): readonly string[] {
    const { name, file, block, items, rules } = role;
    const read = new Set(rules.flatMap(atomsOf).map(({ relation }) => relation));
    const inputs = declarationsOf(items, 'input', 'static').filter(
      (each) => read.has(each.relation) && this.#receivers.every((end) => end.declaration !== each),
    );
    const sources = declarationsOf(items, 'input', 'static', 'async');
    const fed = new Set([...rules, ...sources].map(({ relation }) => relation));
    const outputs = new Map(
      declarationsOf(items, 'output')
        .filter(({ relation }) => fed.has(relation))
        .map((each) => [each.relation, each.sink]),
    );
    const isLog = (sink: Pipeline | undefined): boolean =>
      sink !== undefined && /\bdest_(sink|file)\(/.test(compact(sink));
    const outputLines = [...outputs].flatMap(([relation, sink]) => {
      if (sink !== undefined && /print(ln)?!/.test(sink.code) && !isLog(sink))
        return [`${relation}: drop # it prints`];
      return [
        ...quote(sink),
        `${relation}: ${isLog(sink) ? 'durable # it writes a file' : `${UNKNOWN} # drop or durable`}`,
      ];
    });
    const logged = rules.filter(({ relation }) => isLog(outputs.get(relation)));
    const stable = afterLogging(rules, logged);
    return [
      `file: ${scalar(file)}`,
      ...(block === undefined ? [] : [`block: ${block}`]),
      `size: ${name}Count`,
      ...section(
        'inputs',
        inputs.flatMap((input) => this.#input(role, input)),
      ),
      ...section('outputs', outputLines),
      ...(stable.length === 0
        ? []
        : [`stable: [${stable.join(', ')}] # these wait until the log is on disk`]),
    ];
  }

  #input({ items, rules }: DraftRole, { kind, relation, source }: Declaration): readonly string[] {
    if (source === undefined || impurityOf(source) !== undefined)
      return [...quote(source), `${relation}: ${UNKNOWN}`];
    const setup = new Setup(source);
    if (setup.isStream() && arityOf(rules, relation) === 0)
      return [`${relation}: every 100 # ms, a guess`];
    const value = setup.input(this.#names);
    const isKept = declarationsOf(items, 'persist').some((each) => each.relation === relation);
    const isOnce = kind === 'input' && setup.isOnce() && !isKept;
    const text = isOnce ? `{ initially: ${scalar(value)} }` : scalar(value);
    return [...(text.includes(UNKNOWN) ? quote(source) : []), `${relation}: ${text}`];
  }
}

/** Finds the relations that hold one tick after a log record is written, to stand for its flush. */
function afterLogging(rules: readonly Rule[], logged: readonly Rule[]): readonly string[] {
  const bodyOf = (rule: Rule): string =>
    atomsOf(rule)
      .map(({ relation }) => relation)
      .join();
  const follows = (rule: Rule): boolean =>
    rule.operator === ':+' &&
    logged.some((log) => log.relation === bodyOf(rule) || bodyOf(log) === bodyOf(rule));
  const heads = new Set(rules.map(({ relation }) => relation));
  return [...heads].filter((head) =>
    rules.filter(({ relation }) => relation === head).every(follows),
  );
}
