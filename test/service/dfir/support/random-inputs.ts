/** Runs every role of a program on random, well-typed inputs. */

import { at } from '../../../../src/base/assert.ts';
import type { Prng } from '../../../../src/base/prng.ts';
import type { NodeInput } from '../../../../src/engine/exec/node-state.ts';
import { memberCount } from '../../../../src/engine/exec/topology.ts';
import { makeMap, makeSet, type Value } from '../../../../src/engine/exec/value.ts';
import type { Program } from '../../../../src/language/ir/program.ts';
import { inboundChannels } from '../../../../src/language/ir/schema.ts';
import { BOOL, INT, latticeType, STRING, type Type } from '../../../../src/language/ir/type.ts';
import { elementOf } from '../../../../src/language/ir/typing.ts';
import { codeOf } from '../../../engine/exec/role-runner.ts';
import { type Case, type Disk, Script } from './scripts.ts';

/** The last three are ordered differently in UTF-8 and in UTF-16. The long one is not inlined. */
const texts = ['', 'a', 'ab', 'a string of more than 23 bytes', 'é', '\u{ff5e}', '😀'];

/** Draws from few values, so that joins find partners. */
function randomValue(type: Type, program: Program, prng: Prng, integers: number): Value {
  const of = (inner: Type): Value => randomValue(inner, program, prng, integers);
  const several = <T>(item: () => T): T[] => Array.from({ length: prng.below(3) }, item);
  if (type.kind === 'int') return prng.below(integers) - 1;
  if (type.kind === 'bool') return prng.chance(0.5);
  if (type.kind === 'string' && type.packs !== undefined) {
    const { packs } = type;
    return several(() => `,${JSON.stringify(of(packs))}`).join('');
  }
  if (type.kind === 'string') return at(texts, prng.below(texts.length));
  if (type.kind === 'id') return prng.below(memberCount(program, type.role, 2));
  if (type.kind === 'tuple') return type.items.map(of);
  if (type.kind === 'list') return several(() => of(type.item));
  if (type.kind === 'opaque') {
    const map = latticeType({ kind: 'map', key: STRING, value: { kind: 'set', of: type } });
    return of(
      at<Type>([INT, INT, BOOL, STRING, STRING, { kind: 'list', item: type }, map], prng.below(7)),
    );
  }
  const { lattice } = type;
  if (lattice.kind === 'or') return of(BOOL);
  if (lattice.kind === 'set') return makeSet(several(() => of(lattice.of)));
  if (lattice.kind !== 'map') return of(elementOf(lattice, program));
  return makeMap(several(() => [of(lattice.key), of(latticeType(lattice.value))] as const));
}

/** The number of distinct integers, and a bound on the inputs of one tick. */
interface Size {
  readonly integers: number;
  readonly batch: number;
}

/** Adds `runs` scripts of 30 ticks for each role. Faults are skipped, and some runs recover a disk. */
export function addRandomRuns(
  its: Case,
  runs: number,
  prng: Prng,
  size: Size = { integers: 5, batch: 4 },
): void {
  const { program, functions = {} } = its;
  for (const { name } of program.roles.filter(({ external }) => !external)) {
    // Some inputs make a recursion diverge, such as a cycle of negative length.
    const limits = { onFault: 'skip', factsPerTickMax: 2000 } as const;
    const code = codeOf(program, name, { functions, limits });
    const messages = inboundChannels(program, name).map(
      ({ name: channel, columns }) =>
        (): NodeInput => {
          return {
            kind: 'message',
            channel,
            fact: columns.map(({ type }) => randomValue(type, program, prng, size.integers)),
          };
        },
    );
    const timers = Array.from(
      code.timers.keys(),
      (timer) => (): NodeInput => ({ kind: 'timer', timer }),
    );
    const sources = [...messages, ...timers];
    let disk: Disk | null = null;
    for (let run = 0; run < runs; run++) {
      const me = prng.below(memberCount(program, name, 2));
      const script: Script = new Script(its, code, {
        me,
        clients: 2,
        disk: prng.chance(0.5) ? disk : null,
      });
      for (let tick = 0; tick < 30; tick++) {
        const count = sources.length === 0 ? 0 : prng.below(size.batch);
        const inputs = Array.from({ length: count }, () =>
          at(sources, prng.below(sources.length))(),
        );
        const due = script.machine.armed().filter(() => prng.chance(0.1));
        const all = [...due.map((each) => ({ kind: 'expiry', ...each }) as const), ...inputs];
        script.tick(code.isSequential ? all.slice(0, 1) : all);
      }
      disk = script.inspect();
    }
  }
}
