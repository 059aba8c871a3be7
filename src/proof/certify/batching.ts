/**
 * The obligations of a batched log (`protocols/std/batched.ir`), on the clauses of the plan. Each is
 * about one tick of a role, whose inputs and stored facts are arbitrary but for an invariant. All
 * invariants hold of the initial facts, so they hold in every tick.
 */

import { at, defined } from '../../base/assert.ts';
import { binary, call } from '../../language/ir/build.ts';
import { type Expression, int, variable } from '../../language/ir/expression.ts';
import type { Program } from '../../language/ir/program.ts';
import { roleNamed } from '../../language/ir/schema.ts';
import type { ServiceParts } from '../../language/replication/design.ts';
import { uninterpreted } from '../prove/encode/sorts.ts';
import * as smt from '../smt/build.ts';
import type { Formula, Term } from '../smt/formula.ts';
import { boolSort, intSort } from '../smt/sort.ts';
import { derivedBy, messageSorts, type Source } from './clause.ts';
import { all, allIntegers, type Fact, type FactSet, some, someInteger } from './logic.ts';
import type { Proof, Statement } from './proof.ts';
import { isRead } from './reads.ts';
import { arbitraryTick, clausesOf, evaluateOn, relationNamed, type Tick, union } from './tick.ts';

const { and, equal, implies, not, or } = smt;

export function claimBatching(proof: Proof, program: Program, parts: ServiceParts): void {
  claimQueues(proof, tickOf(program, parts.batcher), parts);
  claimPacking(proof, tickOf(program, parts.batcher, [parts.name('command')]), parts);
  claimProposing(proof, tickOf(program, parts.entry), parts);
  const ports = [parts.name('deliverBatch'), parts.name('skipBatch')];
  claimUnpacking(proof, tickOf(program, parts.role, ports), parts);
}

/** Returns a tick in which the `given` relations, and those that are no views, are arbitrary. */
function tickOf(program: Program, name: string, given: readonly string[] = []): Tick {
  const role = defined(roleNamed(program, name), 'the expansion has the role');
  const tick: Tick = arbitraryTick(
    program,
    role,
    (each) => given.includes(each) || !tick.isView(each),
  );
  return tick;
}

/** States a property of every fact of a relation. One that the expansion has removed has none. */
function everyFact(tick: Tick, relation: string, facts: () => FactSet, holds: FactSet): Formula {
  if (relationNamed(tick.role, relation) === undefined) return smt.truth;
  return all(tick.sorts(relation), (fact) => implies(facts()(fact), holds(fact)));
}

function everyMessage(tick: Tick, channel: string, holds: FactSet): Formula {
  const sent = union(tick.derivations('send', channel));
  return all(messageSorts(tick, channel), (fact) => implies(sent(fact), holds(fact.slice(1))));
}

/** Properties of the facts of stored relations, by relation. */
type Invariant = ReadonlyMap<string, FactSet>;

function stated(tick: Tick, invariant: Invariant): readonly Statement[] {
  return [...invariant].map(([relation, holds]) => ({
    text: `the invariant of \`${relation}\``,
    formula: everyFact(tick, relation, () => tick.facts(relation), holds),
  }));
}

function preserved(tick: Tick, invariant: Invariant) {
  return [...invariant].map(([relation, holds]) => {
    const derived = [...tick.derivations('next', relation), ...tick.derivations('now', relation)];
    const initial = tick.role.initial.filter((fact) => fact.relation === relation);
    const starts = initial.map(({ args }) => holds(evaluateOn(tick, relation, args, [])));
    return {
      title: `every fact of \`${relation}\` keeps its invariant`,
      goal: and([...starts, everyFact(tick, relation, () => union(derived), holds)]),
    };
  });
}

const column = (index: number): Expression => variable(`v${index}`);

const holdsReads = (queue: Term): Formula => equal(queue, smt.integer(1));

/** Every input becomes a command, and the queue of the markers gets only reads. */
function claimQueues(proof: Proof, tick: Tick, service: ServiceParts): void {
  const relation = service.name('command');
  const clauses = clausesOf(tick.role, 'now', relation);
  const isQueued = (channel: string, input: Fact): Formula => {
    const read = (source: Source): FactSet =>
      source.relation === channel ? (fact) => smt.equalAll(fact, input) : () => smt.falsity;
    const derived = clauses.map((clause) => derivedBy(tick, clause, read));
    return some(tick.sorts(relation), (command) => or(derived.map((facts) => facts(command))));
  };
  proof.claimAll(
    { lemma: 'routing', title: 'every input becomes a command' },
    service.inputs.map((channel) => ({
      title: `every \`${channel}\` becomes a command`,
      goal: all(tick.sorts(channel), (input) => isQueued(channel, input)),
    })),
  );
  const isMarked = (fact: Fact): Formula =>
    implies(holdsReads(at(fact, 0)), isRead(tick, service, { relation, fact, column: 1 }));
  proof.claim({
    lemma: 'routing',
    title: 'only reads go to the queue of the markers',
    goal: everyFact(tick, relation, () => tick.facts(relation), isMarked),
  });
}

/** A batch holds only commands that were received for its queue, and no command is dropped. */
function claimPacking(proof: Proof, tick: Tick, service: ServiceParts): void {
  const { name } = service;
  const [command, open] = [name('command'), name('open')];
  const [commandSort, packedSort] = [at(tick.sorts(command), 1), at(tick.sorts(open), 1)];
  const has = (batch: Term, x: Term): Formula =>
    uninterpreted('has the element', [batch, x], boolSort);
  const received: FactSet = (fact) => uninterpreted('was received', fact, boolSort);
  const isValid = (queue: Term, batch: Term): Formula =>
    all([commandSort], (x) => implies(has(batch, at(x, 0)), received([queue, ...x])));
  const zero = smt.integer(0);
  const pack = (x: Term): Term =>
    at(evaluateOn(tick, command, [call('pack', column(1))], [zero, x]), 0);
  const concat = (a: Term, b: Term): Term => uninterpreted('concat', [a, b], packedSort);
  const laws = [
    all([commandSort, commandSort], (pair) =>
      smt.iff(has(pack(at(pair, 0)), at(pair, 1)), equal(at(pair, 0), at(pair, 1))),
    ),
    all([packedSort, packedSort, commandSort], (terms) => {
      const [a, b, x] = [at(terms, 0), at(terms, 1), at(terms, 2)];
      return smt.iff(has(concat(a, b), x), or([has(a, x), has(b, x)]));
    }),
  ];
  const invariant: Invariant = new Map([
    [open, (fact) => isValid(at(fact, 0), at(fact, 1))],
    [name('probing'), (fact) => isValid(at(fact, 0), at(fact, 2))],
  ]);
  const given = [
    { text: 'the elements of packed sequences', formula: and(laws) },
    ...stated(tick, new Map([...invariant, [command, received]])),
  ];
  const grown = name('grown');
  const everyGrown = (holds: FactSet) => everyFact(tick, grown, () => tick.facts(grown), holds);
  const grows = ([queue]: Fact): Formula =>
    some([packedSort, intSort], (rest) => tick.facts(grown)([defined(queue, 'a queue'), ...rest]));
  const hasCommand = (fact: Fact): Formula =>
    some([commandSort], (x) =>
      and([tick.facts(command)([at(fact, 0), ...x]), has(at(fact, 1), at(x, 0))]),
    );
  const extendsOpen = (fact: Fact): Formula => {
    const isOpen = (rest: Fact): Formula => tick.facts(open)([at(fact, 0), ...rest]);
    const isKept = (batch: Term): Formula =>
      all([commandSort], (x) => implies(has(batch, at(x, 0)), has(at(fact, 1), at(x, 0))));
    return implies(
      some([packedSort, intSort], isOpen),
      some([packedSort, intSort], (rest) => and([isOpen(rest), isKept(at(rest, 0))])),
    );
  };
  const staysOrLeaves = (fact: Fact): Formula =>
    or([union(tick.derivations('next', open))(fact), tick.facts(name('closed'))(fact.slice(0, 2))]);
  const countsReads = (fact: Fact): Formula => {
    const batch = [at(fact, 0), at(fact, 3)];
    const [size] = evaluateOn(tick, open, [call('size', call('unpack', column(1)))], batch);
    const reads = smt.ite(holdsReads(at(fact, 0)), defined(size, 'it was evaluated'), zero);
    return equal(at(fact, 4), reads);
  };
  const title = 'batches hold the commands that were received';
  proof.claimAll({ lemma: 'packing', title, given }, [
    ...preserved(tick, invariant),
    {
      title: 'a submitted batch holds only commands that were received for its queue',
      goal: everyMessage(tick, name('submit'), (fact) => isValid(at(fact, 0), at(fact, 3))),
    },
    {
      title: 'only a marker has a number of reads',
      goal: everyMessage(tick, name('submit'), countsReads),
    },
    { title: 'a batch that grows has the new command', goal: everyGrown(hasCommand) },
    { title: 'a batch that grows keeps its earlier commands', goal: everyGrown(extendsOpen) },
  ]);
  const fits = {
    text: 'a batch is within the limit on the size of a message',
    formula: not(or(tick.faults(clausesOf(tick.role, 'now', grown)))),
  };
  proof.claimAll({ lemma: 'packing', title: 'no command is dropped', given: [fits] }, [
    {
      title: 'a command makes a batch of its queue grow',
      goal: everyFact(tick, command, () => tick.facts(command), grows),
    },
    { title: 'a batch that grows stays open, or is closed', goal: everyGrown(staysOrLeaves) },
  ]);
}

/** Returns the fields `commands` and `reads` of the `Batch` in a column. */
function contentsOf(tick: Tick, relation: string, fact: Fact, index: number): Fact {
  const field = (at: number): Expression => ({ kind: 'component', of: column(index), index: at });
  return evaluateOn(tick, relation, [field(4), field(5)], fact);
}

/** The entry role passes the packed commands and their number of reads on unchanged. */
function claimProposing(proof: Proof, tick: Tick, { name }: ServiceParts): void {
  const [submit, stamped, propose] = [name('submit'), name('stamped'), name('propose')];
  const wasSubmitted = (contents: Fact): Formula =>
    some(tick.sorts(submit), (fact) =>
      and([tick.facts(submit)(fact), smt.equalAll(fact.slice(3), contents)]),
    );
  const proposed = () => union(tick.derivations('now', propose));
  const title = 'the log gets the packed commands that were submitted';
  proof.claimAll({ lemma: 'proposing', title }, [
    {
      title: 'a stamped batch has the packed commands that were submitted',
      goal: everyMessage(tick, stamped, (fact) => wasSubmitted(contentsOf(tick, stamped, fact, 0))),
    },
    {
      title: 'only stamped batches are proposed',
      goal: everyFact(tick, propose, proposed, tick.facts(stamped)),
    },
  ]);
}

/**
 * The replica executes element i of slot s at the position `first(s) + i`, where `first` adds up the
 * sizes of the earlier slots. It executes positions in order, and so the elements too.
 */
function claimUnpacking(proof: Proof, tick: Tick, { name }: ServiceParts): void {
  const [delivered, skipped] = [name('deliverBatch'), name('skipBatch')];
  const [origin, batch, unpacked] = [name('origin'), name('batch'), name('unpacked')];
  const one = smt.integer(1);
  const packedAt = (slot: Term): Term =>
    uninterpreted('batch at', [slot], at(tick.sorts(batch), 1));
  const isVacant = (slot: Term): Formula => uninterpreted('is vacant', [slot], boolSort);
  const readsAt = (slot: Term): Term => uninterpreted('reads at', [slot], intSort);
  const first = (slot: Term): Term => uninterpreted('first position', [slot], intSort);
  const listAt = (slot: Term): Term =>
    at(evaluateOn(tick, batch, [call('unpack', column(1))], [slot, packedAt(slot)]), 0);
  const ofList = (value: Expression, index: Term, slot: Term): Term =>
    at(evaluateOn(tick, unpacked, [value], [index, listAt(slot)]), 0);
  const sizeAt = (slot: Term): Term => ofList(call('size', column(1)), slot, slot);
  const element = call(
    'single',
    call('slice', column(1), column(0), binary(column(0), '+', int(1))),
  );
  const positions = allIntegers((slot) => {
    const size = smt.ite(isVacant(slot), one, sizeAt(slot));
    return equal(first(smt.add([slot, one])), smt.add([first(slot), size]));
  });
  const isFilled = (slot: Term, value: Term, expected: Term): Formula =>
    and([not(isVacant(slot)), equal(value, expected)]);
  const isMarker = (slot: Term): Formula =>
    and([not(isVacant(slot)), smt.less(smt.integer(0), readsAt(slot))]);
  const markers = allIntegers((slot) =>
    implies(isMarker(slot), equal(readsAt(slot), sizeAt(slot))),
  );
  const isDelivered = (fact: Fact): Formula => {
    const slot = at(fact, 0);
    const contents = contentsOf(tick, delivered, fact, 1);
    return and([not(isVacant(slot)), smt.equalAll(contents, [packedAt(slot), readsAt(slot)])]);
  };
  const invariant: Invariant = new Map<string, FactSet>([
    [origin, (fact) => equal(at(fact, 1), first(at(fact, 0)))],
    [batch, (fact) => isFilled(at(fact, 0), at(fact, 1), packedAt(at(fact, 0)))],
    [unpacked, (fact) => isFilled(at(fact, 0), at(fact, 1), listAt(at(fact, 0)))],
    [name('vacant'), (fact) => isVacant(at(fact, 0))],
    [
      name('marker'),
      (fact) => and([isMarker(at(fact, 0)), equal(at(fact, 1), readsAt(at(fact, 0)))]),
    ],
  ]);
  // The log's contract gives each slot one value, and the replica saves only facts of `origin`.
  const assumed: Invariant = new Map<string, FactSet>([
    [delivered, isDelivered],
    [skipped, (fact) => isVacant(at(fact, 0))],
    [name('savedOrigin'), (fact) => equal(at(fact, 2), first(at(fact, 1)))],
  ]);
  const given = [
    { text: 'the first position of each slot', formula: positions },
    { text: 'the first position', formula: equal(first(smt.integer(0)), smt.integer(0)) },
    { text: 'the number of reads in a marker', formula: markers },
    ...stated(tick, new Map([...invariant, ...assumed])),
  ];
  const isElement = (x: Term, position: Term): Formula =>
    someInteger((slot) => {
      const index = smt.subtract(position, first(slot));
      return and([
        someInteger((start) => tick.facts(origin)([slot, start])),
        smt.atLeast(index, smt.integer(0)),
        smt.less(index, sizeAt(slot)),
        isFilled(slot, x, ofList(element, index, slot)),
      ]);
    });
  const ofView = (relation: string, holds: FactSet): Formula =>
    everyFact(tick, relation, () => union(tick.derivations('now', relation)), holds);
  const title = 'the replica executes the elements of the batches in order';
  proof.claimAll({ lemma: 'unpacking', title, given }, [
    ...preserved(tick, invariant),
    {
      title: 'the command at a position is the element of its batch',
      goal: ofView(name('execute'), (fact) => isElement(at(fact, 0), at(fact, 1))),
    },
    {
      title: 'only the position of a vacant slot is skipped',
      goal: ofView(name('skip'), (fact) =>
        someInteger((slot) => and([isVacant(slot), equal(at(fact, 0), first(slot))])),
      ),
    },
    {
      title: 'the replica passes only to the end of its current slot, if that holds a marker',
      goal: ofView(name('passes'), (fact) =>
        some([intSort, intSort], (current) => {
          const end = first(smt.add([at(current, 0), one]));
          return and([
            tick.facts(origin)(current),
            isMarker(at(current, 0)),
            equal(at(fact, 0), end),
          ]);
        }),
      ),
    },
  ]);
}
