/** Assembles the translated roles, their channels and a workload into the text of a program. */

import { basename } from 'node:path';
import { at as itemAt } from '../../../base/assert.ts';
import type { Fragment, Origin } from '../importer.ts';
import { assumption, difference, refuse } from './messages.ts';
import { claimGlobal, nameRelations } from './names.ts';
import { Printer } from './printer.ts';
import { pruned, relationsRead, unified } from './simplify.ts';
import { type Channel, type Role, type System, sizeOf } from './system.ts';
import { atom, type Clause, type Relation, variablesFor } from './terms.ts';
import type { Translated } from './translate.ts';
import { CLIENT, NATURAL } from './types.ts';
import { answerTo, argumentsFor, responsesTo } from './workload.ts';

/** Returns the program. The warnings about its workload are added to the round. */
export function assembleProgram(system: System, translated: Translated): readonly Fragment[] {
  return new ProgramWriter(system, translated).fragments();
}

function comment(lines: readonly string[]): string {
  return lines.map((line) => `// ${line}\n`).join('');
}

/** Returns the relations that the clauses read or derive, in order of appearance. */
function relationsIn(clauses: readonly Clause[]): ReadonlySet<Relation> {
  return new Set(clauses.flatMap((clause) => [...relationsRead(clause), clause.head.relation]));
}

class ProgramWriter {
  readonly #system: System;
  readonly #translated: Translated;
  readonly #clauses: ReadonlyMap<Role, readonly Clause[]>;
  readonly #channels: Map<Relation, Channel>;
  readonly #parameters: ReadonlyMap<string, number>;
  readonly #taken: Set<string>;
  readonly #printer: Printer;
  /** The clauses that acknowledge requests, each with the name of its role. */
  readonly #receipts: { readonly role: string; readonly clause: Clause }[] = [];
  readonly #head: Fragment[];

  constructor(system: System, translated: Translated) {
    const { round, tables } = translated;
    this.#system = system;
    this.#translated = translated;
    this.#clauses = new Map(
      system.roles.map((role) => [role, pruned(round.clauses.get(role.name) ?? []).map(unified)]),
    );
    const used = relationsIn([...this.#clauses.values()].flat());
    const channels = [...tables.channels].filter(([relation]) => used.has(relation));
    // Requests come first, then internal channels, then replies.
    const rank = ({ from, to }: Channel): number => {
      if (from === CLIENT) return 0;
      return to === CLIENT ? 2 : 1;
    };
    this.#channels = new Map(channels.toSorted(([, a], [, b]) => rank(a) - rank(b)));
    const sizes = system.roles.flatMap(({ name, members }) => {
      const size = members ?? round.sizes.get(name);
      return size === undefined ? [] : [[sizeOf(name).name, size] as const];
    });
    this.#parameters = new Map([...sizes, ...round.parameters]);
    this.#taken = new Set([CLIENT, ...system.roles.map(({ name }) => name)]);
    const names = new Map(
      [...this.#parameters.keys()].map((key) => [key, claimGlobal(key, this.#taken)]),
    );
    this.#head = [...this.#parameters].map(([key, value]) => ({
      text: `param ${names.get(key)} = ${value}`,
    }));
    this.#printer = new Printer(names);
    this.#name([...this.#channels.keys()], this.#taken);
  }

  #name(relations: readonly Relation[], taken: Set<string>): void {
    for (const [relation, name] of nameRelations(relations, taken))
      this.#printer.names.set(relation, name);
  }

  fragments(): readonly Fragment[] {
    const workload = this.#workload();
    const roles = this.#system.roles.flatMap((role) => this.#role(role));
    const channels = [...this.#channels].map(([relation, channel]) =>
      this.#channel(relation, channel),
    );
    const files = new Set(this.#system.roles.map(({ flow }) => basename(flow.at.source.name)));
    const declarations = [...this.#printer.declarations].map((text) => ({ text }));
    const client = { text: `role ${CLIENT} external` };
    const hasClients = [...this.#channels.values()].some(
      ({ from, to }) => from === CLIENT || to === CLIENT,
    );
    const sections = [
      [{ text: `// Imported from the DFIR of ${[...files].join(', ')}.` }],
      this.#head,
      declarations,
      [...(hasClients ? [client] : []), ...roles],
      channels,
      workload,
    ];
    return sections
      .filter((section) => section.length > 0)
      .flatMap((section) => [...section, { text: '' }]);
  }

  #channel(relation: Relation, { from, to, isLocal, message, at }: Channel): Fragment {
    const { crate, wiring } = this.#system;
    const comments = message.kind === 'product' ? crate.commentsOf(message) : [];
    const flags = isLocal ? ['reliable'] : wiring.delivery;
    const text = `channel ${this.#printer.signature(relation)}: ${from} -> ${to} ${flags.join(' ')}`;
    return { text: `${comment(comments)}${text}`, origin: at };
  }

  #role(role: Role): readonly Fragment[] {
    const printer = this.#printer;
    const { name, flow } = role;
    const clauses = this.#clauses.get(role) ?? [];
    const receipts = this.#receipts.filter((receipt) => receipt.role === name);
    if (!clauses.some(({ kind }) => kind === ':~')) {
      const why = 'no input leads to an output, so nothing of it can be observed';
      const help =
        'end a pipeline in `dest_sink_serde` or `for_each`, and check who sends its inputs';
      refuse(flow.at, 'this flow', why, help);
    }
    const mentioned = [...relationsIn(clauses)];
    const local = mentioned.filter(({ kind }) => kind === 'relation' || kind === 'timer');
    this.#name(local, new Set(this.#taken));
    const size = this.#parameters.has(sizeOf(name).name) ? `[${sizeOf(name).name}]` : '';
    const fragments: Fragment[] = [{ text: `role ${name}${size} {`, origin: flow.at }];
    for (const relation of local) {
      const text = relation.period
        ? `timer ${printer.nameOf(relation)} every ${printer.term(relation.period, () => '_', flow)}`
        : `relation ${printer.signature(relation)}`;
      const firstReader = clauses.find((clause) => relationsRead(clause).includes(relation));
      fragments.push({ text, origin: firstReader?.at });
    }
    fragments.push({ text: '' });
    const printed = new Set<string>();
    const printOnce = (clause: Clause): void => {
      const text = printer.clause(clause);
      if (!printed.has(text)) fragments.push({ text, origin: clause.at });
      printed.add(text);
    };
    for (const statement of flow.statements) {
      const { comments } = statement;
      if (comments.length > 0) fragments.push({ text: `\n${comment(comments).trimEnd()}` });
      for (const clause of clauses) if (clause.at === statement) printOnce(clause);
    }
    if (receipts.length > 0) {
      fragments.push({ text: '\n// Receipts for the workload. They are not in the source.' });
      for (const { clause } of receipts) printOnce(clause);
    }
    return [...fragments, { text: '}' }];
  }

  #workload(): readonly Fragment[] {
    const { wiring, roles } = this.#system;
    const { warnings } = this.#translated.round;
    const requests = [...this.#channels].filter(([, { from }]) => from === CLIENT);
    if (wiring.workload !== undefined) {
      const words = wiring.workload.split(/\W+/);
      for (const [relation, channel] of requests) {
        if (words.includes(`${this.#printer.nameOf(relation)}Done`))
          this.#receipt(relation, channel);
      }
      return [{ text: `workload {\n${wiring.workload}\n}`, origin: wiring.originOf(['workload']) }];
    }
    const commands = requests.flatMap(([relation, channel]) => this.#command(relation, channel));
    const at: Origin = itemAt(roles, 0).flow.at;
    if (commands.length === 0) {
      const help = '`optimize sim` runs its start, but there is no cost to optimize';
      warnings.push(assumption(at, 'the program takes no request, so it has no workload', help));
      return [];
    }
    const receipts = this.#receipts.map(
      ({ clause }) => `\`${this.#printer.nameOf(clause.head.relation)}\``,
    );
    const added =
      receipts.length > 0 ? `, and its clients wait for the added ${receipts.join(', ')}` : '';
    const help = 'edit it in the result, or give a `workload` in a wiring file';
    warnings.push(assumption(at, `the workload is made up${added}`, help));
    // Clients that receive every output would multiply the work of a flow without sockets.
    const isLocal = requests.every(([, channel]) => channel.isLocal);
    const amounts = isLocal ? ['keys 100', 'clients 1'] : ['keys 100', 'clients 16', 'retry 500'];
    return [{ text: `workload {\n${[...commands, ...amounts].join('\n')}\n}` }];
  }

  #command(request: Relation, channel: Channel): readonly string[] {
    const printer = this.#printer;
    const args = argumentsFor(request.columns);
    if (args === null) {
      const message = `the workload never sends \`${printer.nameOf(request)}\``;
      const help =
        'a workload cannot make maps, nested sets or lists of enums; send their items one by one';
      this.#translated.round.warnings.push(difference(channel.at, message, help));
      return [];
    }
    const clauses = [...this.#clauses.values()].flat();
    const pattern = (reply: Relation): string =>
      `${printer.nameOf(reply)}(${reply.columns.map(() => '_').join(', ')})`;
    const answer = answerTo(request, clauses, this.#channels);
    const responses = answer ? [] : responsesTo(request, clauses, this.#channels).map(pattern);
    const until = answer
      ? pattern(answer)
      : `${printer.nameOf(this.#receipt(request, channel))}(id)`;
    if (responses.length > 0) {
      const message = `a call of \`${printer.nameOf(request)}\` returns the receipt \`${until}\`, and no value`;
      const choices = responses.map((each) => `\`until ${each}\``).join(' or ');
      const help = `to return the response, write ${choices} in the workload; for the gateway, the response must also repeat the request's \`id\``;
      this.#translated.round.warnings.push(assumption(channel.at, message, help));
    }
    const members = this.#parameters.get(sizeOf(channel.to).name) ?? 1;
    const receiver = members > 1 ? `any ${channel.to}` : channel.to;
    return [`issue ${printer.nameOf(request)}(${args.join(', ')}) to ${receiver} until ${until}`];
  }

  /** Adds the channel and the clause that acknowledge a request, which ends in its sender and id. */
  #receipt(request: Relation, { to, isLocal, at }: Channel): Relation {
    const name = `${this.#printer.nameOf(request)}Done`;
    const receipt: Relation = { kind: 'channel', name, columns: [{ name: 'id', type: NATURAL }] };
    this.#name([receipt], this.#taken);
    this.#channels.set(receipt, { from: to, to: CLIENT, isLocal, message: NATURAL, at });
    const args = variablesFor(request);
    const head = atom(receipt, args.slice(-1));
    const destination = itemAt(args, args.length - 2);
    const clause: Clause = { kind: ':~', head, destination, body: [atom(request, args)], at };
    this.#receipts.push({ role: to, clause });
    return receipt;
  }
}
