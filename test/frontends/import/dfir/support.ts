/** Imports DFIR programs and runs the results, with full control over what arrives in which tick. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { at, defined } from '../../../../src/base/assert.ts';
import type { Diagnostic } from '../../../../src/base/diagnostic.ts';
import type { Result } from '../../../../src/base/result.ts';
import type { Source } from '../../../../src/base/source.ts';
import { compileRole, defaultCompileOptions } from '../../../../src/engine/exec/compile.ts';
import { initialState } from '../../../../src/engine/exec/node.ts';
import type { NodeCode } from '../../../../src/engine/exec/node-code.ts';
import type { NodeInput, NodeState } from '../../../../src/engine/exec/node-state.ts';
import { memberCount } from '../../../../src/engine/exec/topology.ts';
import type { Value } from '../../../../src/engine/exec/value.ts';
import { dfirImporter } from '../../../../src/frontends/import/dfir/importer.ts';
import { finish, type Imported } from '../../../../src/frontends/import/finish.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { settle } from '../../../engine/exec/settle.ts';
import { filesUnder, root } from '../../../support/files.ts';

export const programs = 'test/frontends/import/dfir/programs';

/** Returns the files of a test program, which is a file or a folder. */
export function filesOf(name: string): readonly Source[] {
  const path = `${programs}/${name}`;
  const paths = name.includes('.') ? [path] : filesUnder(path, ['.rs']);
  return paths.map((each) => ({ name: each, text: readFileSync(join(root, each), 'utf8') }));
}

type Input = string | readonly Source[];

export async function tryImport(
  input: Input,
  wiring?: string,
): Promise<Result<Imported, readonly Diagnostic[]>> {
  const translated = await dfirImporter.translate({
    files: typeof input === 'string' ? [{ name: 'node.dfir', text: input }] : input,
    wiring: wiring === undefined ? undefined : { name: 'wiring.yaml', text: wiring },
  });
  if (translated.kind === 'err') return translated;
  if (translated.value.kind === 'draft') throw new Error('DFIR needs no wiring file');
  return finish(translated.value);
}

export async function imported(input: Input, wiring?: string): Promise<Imported> {
  const result = await tryImport(input, wiring);
  if (result.kind === 'ok') return result.value;
  throw new Error(result.error.map((each) => `${each.message} at ${marked(each)}`).join('\n'));
}

/** Returns the text that a diagnostic points at. */
export function marked({ source, span }: Diagnostic): string {
  return source?.text.slice(span?.start, span?.end) ?? '';
}

/** A client's message: the channel, and the columns before the sender and the id. */
export type Request = readonly [string, ...Value[]];

/** All members of a program, on a network without faults. There is one client. */
export class Deployment {
  readonly #program: Program;
  readonly #nodes = new Map<string, { code: NodeCode; state: NodeState }>();
  #ids = 0;
  /** What the client received at the start. */
  readonly initial: readonly string[];

  constructor({ program }: Imported) {
    this.#program = program;
    const members = (role: string): number => memberCount(program, role, 1);
    for (const role of program.roles.filter(({ external }) => !external)) {
      const code = compileRole(program, role, { ...defaultCompileOptions, members });
      for (let member = 0; member < members(role.name); member++) {
        this.#nodes.set(`${role.name} ${member}`, { code, state: initialState(code, member) });
      }
    }
    this.initial = this.#run(new Map([...this.#nodes.keys()].map((node) => [node, []])));
  }

  /** Delivers requests in one tick. Returns what the client receives, sorted, without receipts. */
  send(requests: readonly Request[], member = 0): readonly string[] {
    const inbox = requests.map(
      ([channel, ...fact]): NodeInput => ({
        kind: 'message',
        channel,
        fact: [...fact, 0, this.#ids++],
      }),
    );
    return this.#run(new Map([[`${this.#receiverOf(at(requests, 0)[0])} ${member}`, inbox]]));
  }

  fire(node: string, timer: string): readonly string[] {
    return this.#run(new Map([[node, [{ kind: 'timer', timer }]]]));
  }

  #receiverOf(channel: string): string {
    return defined(
      this.#program.channels.find(({ name }) => name === channel),
      channel,
    ).to;
  }

  #run(inboxes: Map<string, NodeInput[]>): readonly string[] {
    const received: string[] = [];
    // The iteration also visits the inboxes that are added on the way.
    for (const [name, inbox] of inboxes) {
      inboxes.delete(name);
      const node = defined(this.#nodes.get(name), name);
      const result = settle(node.code, node.state, inbox);
      if (result.kind === 'fault') throw new Error(JSON.stringify(result.fault));
      node.state = result.state;
      for (const { channel, destination, fact } of result.ticks.flatMap(({ outbox }) => outbox)) {
        const role = this.#receiverOf(channel);
        const to = `${role} ${destination}`;
        if (role !== 'client')
          inboxes.set(to, [...(inboxes.get(to) ?? []), { kind: 'message', channel, fact }]);
        else if (!channel.endsWith('Done')) received.push([channel, ...fact.map(show)].join(' '));
      }
    }
    return received.toSorted();
  }
}

function show(value: Value): string {
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

export async function deployed(input: Input, wiring?: string): Promise<Deployment> {
  return new Deployment(await imported(input, wiring));
}
