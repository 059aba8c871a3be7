/**
 * Negative provenance (Wu et al., "Diagnosing Missing Events in Distributed Systems with Negative
 * Provenance", SIGCOMM 2014). For each clause that could derive a missing fact, the search takes the
 * valuation that came closest, and then asks about the premise that it lacked.
 */

import { at, defined } from '../../base/assert.ts';
import { groupBy } from '../../base/collections.ts';
import { counted } from '../../base/counted.ts';
import {
  type Clause,
  isMinOrMax,
  type Literal,
  presentAtoms,
  variablesIn,
} from '../../language/ir/clause.ts';
import { variablesOf } from '../../language/ir/expression.ts';
import { printLiteral } from '../../language/ir/print/clause.ts';
import type { Program } from '../../language/ir/program.ts';
import { channelNamed, roleNamed } from '../../language/ir/schema.ts';
import { staysInGroup } from '../../language/ir/size.ts';
import { type Fact, keyOfFact } from '../exec/value.ts';
import type { LoggedMessage } from '../sim/input-log.ts';
import { type Obstacle, rankCauses } from './causes.ts';
import { canReach, extendedBy, towards, type Wanted, wantedInputs } from './contributions.ts';
import type { LazyStep } from './explanation.ts';
import {
  extensions,
  firings,
  fromHead,
  headRow,
  type Match,
  printBound,
  type Valuation,
} from './join.ts';
import { printPattern, type Row, specificity } from './pattern.ts';
import type { Query } from './query.ts';
import type { AtomLiteral, ReplayedNode, ReplayedRun } from './replay.ts';
import { type Entry, type Interval, intersection, only, type Ticks } from './timeline.ts';
import type { Derivations } from './why.ts';

/** The most valuations of a clause among which the closest is chosen. */
const valuationsMax = 5000;

/** The most unread messages that are listed for one pattern. */
const messagesMax = 8;

/** Explains why no fact matches a query. */
export function whyNot(
  derivations: Derivations,
  { text, targets }: Query,
  isAdded: (clause: string) => boolean,
): LazyStep {
  const search = new Search(derivations);
  const goals = targets.flatMap(({ name, row, nodes, isChannel, isEverywhere }) => {
    if (isChannel) return (isEverywhere ? [null] : nodes).map((to) => search.unread(name, row, to));
    return nodes.map((each) => {
      const node = derivations.run.node(each);
      return search.never(node, defined(node.layout.slotOf.get(name), 'a relation'), row);
    });
  });
  return rankCauses({ kind: 'missing', fact: text, causes: () => goals }, isAdded);
}

/** An attempt to derive a head pattern with one clause. */
interface Attempt {
  readonly node: ReplayedNode;
  readonly clause: Clause;
  readonly row: Row;
  /** The printed head pattern. */
  readonly fact: string;
}

/** A valuation that ended at an atom, with the slot and the pattern that the atom read. */
interface DeadEnd {
  readonly node: ReplayedNode;
  readonly valuation: Valuation;
  readonly failed: AtomLiteral;
  readonly slot: number;
  readonly row: Row;
}

type Finding = Omit<Obstacle, 'fact'>;

/** A search among the events up to a deadline. Nothing later can have kept a premise from holding. */
class Search {
  readonly #why: Derivations;
  readonly #run: ReplayedRun;
  readonly #goals: Map<string, Obstacle>;
  /** In simulated microseconds. */
  readonly #deadline: number;

  constructor(why: Derivations, deadline = Infinity, goals = new Map<string, Obstacle>()) {
    this.#why = why;
    this.#run = why.run;
    this.#deadline = deadline;
    this.#goals = goals;
  }

  /** Returns the search for a premise that was needed in the ticks, or with null at any time. */
  #until(node: ReplayedNode, needed: Ticks | null): Search {
    if (needed === null) return this;
    const deadline = Math.min(this.#deadline, at(node.log.ticks, lastOf(needed)).at);
    return new Search(this.#why, deadline, this.#goals);
  }

  /** Returns the ticks of a node up to the deadline. */
  #inTime(node: ReplayedNode): Ticks {
    const last = node.log.ticks.findLastIndex((tick) => tick.at <= this.#deadline);
    return [{ from: 0, to: Math.max(0, last) }];
  }

  /** Explains why a node, or with null every node, read no matching message. */
  unread(name: string, row: Row, to: string | null): Obstacle {
    const fact = this.#run.printMessage(name, row, to);
    const { columns } = defined(channelNamed(this.#run.topology.program, name), 'a channel');
    const isVague = specificity(row, columns) === 0;
    return this.#goal(name, { fact, isVague }, () => this.#whyUnread(name, row, to, fact));
  }

  /** Asks in turn whether the message was lost, late, not requested, misrouted or not derived. */
  #whyUnread(name: string, row: Row, to: string | null, fact: string): readonly Obstacle[] {
    const run = this.#run;
    const { program, nodes } = run.topology;
    const losses = this.#losses(name, row, to);
    if (losses.length > 0) return losses;
    const sent = run.messages(name, row);
    const late = sent.find((each) => each.to === to);
    if (late !== undefined && this.#deadline < Infinity) {
      const note = `${late.from} sent it at ${printTime(late.at)}, too late for the tick at ${printTime(this.#deadline)}`;
      return [{ kind: 'timing', fact, note, evidence: () => [this.#why.sent(late)] }];
    }
    const channel = defined(channelNamed(program, name), 'a channel');
    if (roleNamed(program, channel.from)?.external) return [unrequested(program, fact, sent[0])];
    const member = to === null ? null : memberInName(to);
    const group = staysInGroup(program, channel)
      ? nodes.find((each) => each.name === to)?.group
      : undefined;
    const senders = nodes.filter((each) => group === undefined || each.group === group);
    const routed = sent.find(
      ({ origin, from }) =>
        origin?.destination === member && senders.some((each) => each.name === from),
    );
    if (routed !== undefined)
      return [{ kind: 'underivable', fact, note: `its route leads to ${routed.to}` }];
    const obstacles: Obstacle[] = [];
    for (const sender of senders) {
      for (const clause of roleNamed(program, sender.role)?.clauses ?? []) {
        if (clause.kind !== 'send' || clause.head.relation !== name) continue;
        const node = run.node(sender.name);
        obstacles.push(...this.#attempt({ node, clause, row: [member, ...row], fact }));
      }
    }
    return obstacles;
  }

  /** Explains why a slot held no matching fact in any tick. A clause read it in the `needed` ticks. */
  never(node: ReplayedNode, slot: number, row: Row, needed: Ticks | null = null): Obstacle {
    const kind = node.kindOf(slot);
    if (kind === 'channel') return this.unread(node.nameOf(slot), row, node.name);
    const about = { fact: node.print(slot, row), node: node.name };
    const isVague = specificity(row, at(node.layout.columns, slot)) === 0;
    const missing = { ...about, ...(needed && node.at(lastOf(needed))), isVague };
    return this.#goal(node.nameOf(slot), missing, () => {
      if (node.log.ticks.length === 0)
        return [{ kind: 'no-input', ...about, note: 'its first tick failed' }];
      if (kind === 'timer') return [{ kind: 'no-input', ...about, note: 'the timer never fired' }];
      if (kind === 'static' || kind === 'member')
        return [{ kind: 'underivable', ...about, note: 'the table has no such row' }];
      if (kind === 'relation') return this.#underived(node, slot, row, this.#inTime(node), needed);
      const source = node.sourceOf(slot);
      const entry = node.find(source, row).at(-1);
      if (entry === undefined)
        return [{ kind: 'premise', ...about, causes: () => [this.never(node, source, row)] }];
      const event = kind === 'stable' ? 'a tick found it on disk' : 'its delay ended';
      const last = lastOf(entry.ticks);
      const end =
        last === lastOf(node.always) ? 'the process took its last tick' : 'the fact was gone';
      const causes = () => this.#dropped(node, source, entry.fact, last);
      return [{ kind: 'timing', ...about, note: `${end} before ${event}`, causes }];
    });
  }

  /** Returns the one obstacle for a missing fact, so that the search ends on cycles. */
  #goal(
    relation: string,
    about: Pick<Obstacle, 'fact' | 'node' | 'tick' | 'isVague'>,
    find: () => readonly Obstacle[],
  ): Obstacle {
    // A stand-in prints like the relation that it stands for.
    const key = `${this.#deadline} ${about.node} ${about.tick} ${relation} ${about.fact}`;
    const causes = (): readonly Obstacle[] => {
      const found = find();
      if (found.length > 0) return found;
      return [{ kind: 'underivable', ...about, note: 'no clause can derive it' }];
    };
    const goal = this.#goals.get(key) ?? { kind: 'missing', ...about, causes };
    this.#goals.set(key, goal);
    return goal;
  }

  /** Tries each clause of a relation that held no matching fact in the ticks. */
  #underived(
    node: ReplayedNode,
    slot: number,
    row: Row,
    ticks: Ticks,
    needed: Ticks | null,
  ): readonly Obstacle[] {
    const fact = node.print(slot, row);
    const attempts = (clauses: readonly Clause[], when: Ticks): readonly Obstacle[] =>
      clauses.flatMap((clause) => this.#attempt({ node, clause, row, fact }, when));
    // A `:+` clause must fire one tick before the fact is needed.
    const before = ticks === needed ? only(lastOf(ticks) - 1) : ticks;
    const next = node.clausesOf(slot, 'next').filter(({ written }) => written === 'clause');
    const causes = [...attempts(node.clausesOf(slot, 'now'), ticks)];
    if (lastOf(before) >= 0) causes.push(...attempts(next, before));
    const key = node.keyOf(slot, row);
    // A fact with the same key means that a lattice had merged to another value.
    const other = node.find(slot, key, needed === null ? ticks : only(lastOf(needed))).at(-1);
    if (other === undefined) return causes;
    const tick = lastOf(needed ?? intersection(other.ticks, ticks));
    const deeper = (): readonly Obstacle[] => {
      // No further input takes back what the lattice had merged before it was first read.
      const entries = needed === null ? [] : node.find(slot, key, only(at(needed, 0).from));
      const held = entries.map((each) => each.fact);
      const lost = this.#lostInputs(node, towards(node, slot, row, held));
      if (lost.length > 0) return [...lost, ...causes];
      const isPast = held.length > 0 && held.every((each) => !canReach(node, slot, row, [each]));
      const areLossesAbsorbed = this.#lostInputs(node, towards(node, slot, row, [])).length > 0;
      return isPast || areLossesAbsorbed ? [] : causes;
    };
    return [
      {
        kind: 'differs',
        fact,
        ...node.at(tick),
        note: `the lattice had merged to ${node.print(slot, other.fact)}`,
        causes: deeper,
        evidence: () => [this.#why.held(node, slot, other.fact, tick)],
      },
    ];
  }

  /** Explains why a clause did not derive the pattern, from the valuation that came closest. */
  #attempt(attempt: Attempt, ticks: Ticks = this.#inTime(attempt.node)): readonly Obstacle[] {
    const { node, clause, row, fact } = attempt;
    const start = fromHead(node, clause, row, ticks);
    if (start === null || node.log.ticks.length === 0) return [];
    // With a default, the group exists even if the body has no solution.
    const over = clause.head.args.flatMap((arg): Literal[] =>
      arg.kind === 'aggregate' && arg.fallback !== null
        ? [{ kind: 'atom', atom: arg.fallback.over }]
        : [],
    );
    const best = closest(node, over.length > 0 ? { ...start, rest: over } : start);
    const finding =
      best.failed === undefined
        ? this.#ineffective(attempt, best)
        : this.#failure(node, best, best.failed);
    if (finding === null) return [];
    const siblings = node.role.clauses.filter(({ head }) => head.relation === clause.head.relation);
    const position = siblings.indexOf(clause);
    return [{ fact, node: node.name, clause: clause.id, position, ...finding }];
  }

  /** Explains why a body that held did not yield the fact. Returns null if a merge absorbed it. */
  #ineffective({ node, clause, row }: Attempt, solution: Valuation): Finding | null {
    const tick = lastOf(solution.ticks);
    if (firings(node, clause, row, tick).length > 0) {
      if (clause.kind === 'send')
        return { kind: 'no-input', ...node.at(tick), note: 'the tick that derived it failed' };
      return clause.kind === 'next' ? interruption(node, tick, this.#deadline) : null;
    }
    const group = node.unifier.rowOf(headRow(clause.head), solution.bindings);
    const others = firings(node, clause, group, tick);
    if (others.length === 0) {
      return { kind: 'condition', ...node.at(tick), note: 'an operation in the head faulted' };
    }
    const results = others.flatMap(({ fact }) =>
      fact.filter((_, column) => group[column] === null),
    );
    const printed = results.map((each) => printPattern(each)).join(', ');
    return {
      kind: 'differs',
      ...node.at(tick),
      note: `the aggregate was ${printed}`,
      causes: () => this.#missingRows(node, clause, group, tick),
    };
  }

  /** Explains why a valuation ended at the literal `failed`. */
  #failure(node: ReplayedNode, valuation: Valuation, failed: Literal): Finding {
    if (!('atom' in failed)) return this.#falseCondition(node, valuation, failed);
    const slot = node.slotOf(failed);
    const row = node.unifier.rowOf(failed.atom.args, valuation.bindings);
    const deadEnd = { node, valuation, failed, slot, row };
    return failed.kind === 'negated' ? this.#blocked(deadEnd) : this.#missingPremise(deadEnd);
  }

  /** Names a fact that made a negated atom false. */
  #blocked({ node, valuation, slot, row }: DeadEnd): Finding {
    const tick = at(valuation.ticks, 0).from;
    const { fact } = at(node.find(slot, row, only(tick)), 0);
    return {
      kind: 'blocked',
      ...node.at(tick),
      note: `blocked by ${node.print(slot, fact)}`,
      evidence: () => [this.#why.held(node, slot, fact, tick)],
    };
  }

  /** Explains a positive atom whose fact never held, had another form, or held at another time. */
  #missingPremise({ node, valuation, failed, slot, row }: DeadEnd): Finding {
    const needed = neededIn(node, valuation, failed);
    const search = this.#until(node, needed);
    const isChannel = node.kindOf(slot) === 'channel';
    const helps = (candidate: Row) => extendedBy(node, valuation, failed, candidate) !== null;
    const lostMessages = () => search.#losses(node.nameOf(slot), row, node.name, helps);

    const similar = node.find(slot, row);
    if (similar.length === 0) {
      const sent = isChannel ? this.#run.messages(node.nameOf(slot), row) : [];
      if (sent.every(({ to, fact }) => to !== node.name || helps(fact)))
        return { kind: 'premise', causes: () => [search.never(node, slot, row, needed)] };
      const note = `no ${node.print(slot, row)} arrived that satisfies the clause`;
      return { kind: 'condition', note, causes: lostMessages };
    }

    const { args } = failed.atom;
    const fitting = similar.filter(({ fact }) =>
      node.unifier.unify(args, fact, new Map(valuation.bindings)),
    );
    if (fitting.length === 0) {
      // A pattern cannot say that two columns are equal, so one instance stands for all.
      const instance = new Map(valuation.bindings);
      node.unifier.unify(args, at(similar, 0).fact, instance);
      const exact = node.unifier.rowOf(args, instance);
      const hasHeld = node.find(slot, exact).length > 0;
      const causes = hasHeld ? [] : [search.never(node, slot, exact, needed)];
      const atom = { ...failed.atom, relation: node.writtenName(failed.atom.relation) };
      const note = `no fact has the form ${printLiteral({ ...failed, atom })}`;
      return { kind: 'condition', note, causes: () => causes };
    }

    const tick = lastOf(valuation.ticks);
    const { fact, from, to } = nearest(fitting, tick);
    const need = this.#printNeed(node, valuation);
    return {
      kind: 'timing',
      ...node.at(tick),
      note: `${node.print(slot, fact)} held in ${printTicks(from, to)}, but ${need}`,
      causes: () => (isChannel ? lostMessages() : search.#notThen(node, slot, row, tick)),
      evidence: () => [this.#why.held(node, slot, fact, from)],
    };
  }

  /** Says when, and together with which facts, a valuation needed its missing premise. */
  #printNeed(node: ReplayedNode, { matched, ticks }: Valuation): string {
    const { from, to } = at(ticks, ticks.length - 1);
    const during = printTicks(from, to);
    const others = matched.filter(({ slot }) => !['member', 'static'].includes(node.kindOf(slot)));
    if (others.length === 0) return `not in ${during}`;
    const facts = others.map(({ slot, fact }) => node.print(slot, fact)).join(' and ');
    const limit = this.#deadline === Infinity ? '' : `up to ${printTime(this.#deadline)} `;
    return `${limit}never together with ${facts} (${during})`;
  }

  #falseCondition(
    node: ReplayedNode,
    valuation: Valuation,
    failed: Exclude<Literal, AtomLiteral>,
  ): Finding {
    const { bindings, matched, ticks } = valuation;
    const instance =
      failed.kind === 'condition'
        ? printBound(failed.expression, bindings)
        : `${printPattern(bindings.get(failed.variable) ?? null)} = ${printBound(failed.value, bindings)}`;
    const note = `${printLiteral(failed)} fails as ${instance}`;
    if (matched.length === 0) return { kind: 'underivable', note };
    const tick = lastOf(ticks);
    const isTested = (name: string): boolean => variablesIn([failed]).includes(name);
    const blamed = matched.filter(({ literal }) => variablesIn([literal]).some(isTested));
    const causesOf = ({ literal, slot, fact }: Match): readonly Obstacle[] => {
      const search = this.#until(node, neededIn(node, valuation, literal));
      const aggregates = node
        .clausesOf(slot, 'now')
        .filter(({ head }) => head.args.some(({ kind }) => kind === 'aggregate'));
      if (aggregates.length > 0)
        return aggregates.flatMap((clause) => search.#missingRows(node, clause, fact, tick));
      // A lost message might have brought a fact that differs in the tested columns, and passes.
      const row = literal.atom.args.map((arg, column) =>
        arg.kind === 'wildcard' || variablesOf(arg).some(isTested) ? null : at(fact, column),
      );
      const rebound = variablesIn([literal]);
      const others = new Map([...bindings].filter(([name]) => !rebound.includes(name)));
      const retry = { ...valuation, bindings: others, rest: [failed] };
      const helps = (candidate: Row) => extendedBy(node, retry, literal, candidate) !== null;
      return search.#lostInputs(node, { slot, row, helps });
    };
    const causes = (): readonly Obstacle[] => blamed.flatMap(causesOf);
    const evidence = (): readonly LazyStep[] =>
      blamed.map(({ slot, fact }) => this.#why.held(node, slot, fact, tick));
    return { kind: 'condition', ...node.at(tick), note, causes, evidence };
  }

  /** Explains why a slot that held a matching fact in some tick held none in this one. */
  #notThen(node: ReplayedNode, slot: number, row: Row, tick: number): readonly Obstacle[] {
    const { fact, to } = nearest(node.find(slot, row), tick);
    if (to > tick || node.kindOf(slot) !== 'relation' || node.code.isEvent[slot]) return [];
    const about = { fact: node.print(slot, row), ...node.at(tick) };
    const dropped = this.#dropped(node, slot, fact, to);
    const then = only(tick);
    const causes = dropped.length > 0 ? dropped : this.#underived(node, slot, row, then, then);
    return causes.length === 0 ? [] : [this.#goal(node.nameOf(slot), about, () => causes)];
  }

  /** Explains why a fact was not carried beyond a tick. */
  #dropped(node: ReplayedNode, slot: number, row: Fact, tick: number): readonly Obstacle[] {
    const fact = node.print(slot, row);
    if (tick > lastOf(this.#inTime(node))) return [];
    const keepers = node
      .clausesOf(slot, 'next')
      .filter((clause) => presentAtoms(clause, clause.head.relation).length > 0);
    const attempts = keepers.flatMap((clause) =>
      this.#attempt({ node, clause, row, fact }, only(tick)),
    );
    const asDeletion = (obstacle: Obstacle): Obstacle => {
      if (obstacle.kind !== 'blocked') return obstacle;
      return { ...obstacle, note: `it was deleted, because keeping it was ${obstacle.note}` };
    };
    return attempts.filter(({ kind }) => kind !== 'no-input').map(asDeletion);
  }

  /**
   * Explains why a group had no more rows in a tick. An aggregate over the members of a role lacks
   * particular members. Any other may lack what lost messages would have added.
   */
  #missingRows(node: ReplayedNode, clause: Clause, group: Row, tick: number): readonly Obstacle[] {
    const start = fromHead(node, clause, group, only(tick));
    if (start === null) return [];
    const atoms = clause.body.filter(
      (literal) => literal.kind === 'atom' || literal.kind === 'stable',
    );
    const voter = aggregatedMember(node, clause, atoms);
    if (voter === undefined) {
      return atoms.flatMap((each) =>
        this.#lostInputs(node, {
          slot: node.slotOf(each),
          row: node.unifier.rowOf(each.atom.args, start.bindings),
          helps: () => true,
        }),
      );
    }
    return Array.from({ length: this.#run.topology.members(voter.role) }).flatMap((_, member) => {
      const bindings = new Map(start.bindings).set(voter.name, member);
      const best = closest(node, { ...start, bindings });
      if (best.failed === undefined) return [];
      const fact = `${voter.role}:${member} in ${clause.head.relation}`;
      const finding = this.#failure(node, best, best.failed);
      return [{ fact, node: node.name, clause: clause.id, ...finding }];
    });
  }

  /** Lists the unread messages from which the node's clauses might have derived a matching fact. */
  #lostInputs(node: ReplayedNode, wanted: Wanted): readonly Obstacle[] {
    const byFact = new Map<string, Obstacle>();
    for (const { slot, row, helps } of wantedInputs(node, wanted)) {
      const isVague = specificity(row, at(node.layout.columns, slot)) === 0;
      for (const loss of this.#losses(node.nameOf(slot), row, node.name, helps)) {
        if (!byFact.has(loss.fact)) byFact.set(loss.fact, { ...loss, isVague });
      }
    }
    return [...byFact.values()];
  }

  /** Lists the matching messages of which the receiver read no copy and no retransmission. */
  #losses(
    channel: string,
    row: Row,
    to: string | null,
    helps: Wanted['helps'] = () => true,
  ): readonly Obstacle[] {
    const sent = this.#run.messages(channel, row).filter((each) => to === null || each.to === to);
    const unread: (readonly LoggedMessage[])[] = [];
    for (const copies of groupBy(sent, (each) => keyOfFact([each.to, each.fact])).values()) {
      if (copies.some(({ reads }) => reads.length > 0)) continue;
      const inTime = copies.filter((copy) => (copy.loss?.at ?? copy.at) <= this.#deadline);
      if (inTime.length > 0 && helps(at(inTime, 0).fact)) unread.push(inTime);
    }
    return unread.slice(0, messagesMax).map((copies) => {
      const failed = copies.find(({ loss }) => loss?.reason === 'failed');
      const last = failed ?? at(copies, copies.length - 1);
      const { from, origin, loss } = last;
      let note = `${from} sent it at ${printTime(last.at)}, but ${fateOf(last)}`;
      if (!failed && copies.length > 1) {
        note += `; ${counted(copies.length - 1, 'earlier attempt')} did not arrive either`;
      }
      const undelivered = loss === null ? 'in-flight' : 'lost';
      return {
        kind: failed ? 'failed' : undelivered,
        fact: this.#run.printMessage(channel, last.fact, last.to),
        node: from,
        atMs: last.at / 1000,
        ...(origin && { tick: origin.tick, clause: origin.clause }),
        note,
        evidence: () => [this.#why.sent(last)],
      };
    });
  }
}

/** Returns the 1 of `collector:1/0`. The name of a role's only member has no index. */
function memberInName(node: string): number {
  return Number(/:(\d+)/.exec(node)?.[1] ?? 0);
}

/** Explains why no client sent a request to a node. `other` is one that went to another node. */
function unrequested(program: Program, fact: string, other: LoggedMessage | undefined): Obstacle {
  if (program.workload === null) {
    const note = 'the program has no workload, so clients send nothing; add a `workload` block';
    return { kind: 'no-input', fact, note };
  }
  if (other === undefined) return { kind: 'no-input', fact, note: 'no client sent it' };
  return { kind: 'underivable', fact, note: `${other.from} sent it to ${other.to} instead` };
}

/** Returns the first variable that a clause aggregates over and that is the id of a member. */
function aggregatedMember(node: ReplayedNode, { head }: Clause, atoms: readonly AtomLiteral[]) {
  const aggregated = head.args.flatMap((arg) =>
    arg.kind === 'aggregate' && !isMinOrMax(arg) ? arg.of.flatMap(variablesOf) : [],
  );
  for (const literal of atoms) {
    const columns = at(node.layout.columns, node.slotOf(literal));
    for (const [column, arg] of literal.atom.args.entries()) {
      const { type } = at(columns, column);
      if (arg.kind === 'variable' && aggregated.includes(arg.name) && type.kind === 'id')
        return { name: arg.name, role: type.role };
    }
  }
  return undefined;
}

/** Returns the valuation that satisfies most literals, and among those the latest. */
function closest(node: ReplayedNode, start: Valuation): Valuation {
  const distance = ({ rest, failed }: Valuation): number =>
    failed === undefined ? -1 : rest.length;
  const isCloser = (a: Valuation, b: Valuation): boolean =>
    distance(a) === distance(b) ? lastOf(a.ticks) > lastOf(b.ticks) : distance(a) < distance(b);
  let best: Valuation | undefined;
  let tried = 0;
  for (const each of extensions(node, start)) {
    if (best === undefined || isCloser(each, best)) best = each;
    tried++;
    if (tried === valuationsMax) break;
  }
  return defined(best, 'a join has a solution or a dead end');
}

/**
 * Returns the ticks in which the rest of a body could have used a premise, or null if it still could
 * when the run ended. Timers fire again, so they set no bound.
 */
function neededIn(
  node: ReplayedNode,
  { bindings, matched, rest, ticks }: Valuation,
  premise: Literal,
): Ticks | null {
  const isTransient = ({ slot, fact }: Match): boolean => {
    if (node.kindOf(slot) === 'timer') return false;
    if (node.code.isEvent[slot]) return true;
    return lastOf(at(node.timelines, slot).ticksOf(fact)) < lastOf(node.always);
  };
  const hasEnded = matched.some((match) => match.literal !== premise && isTransient(match));
  if (hasEnded) return ticks;
  // The join may have stopped before it reached the triggering event.
  for (const literal of rest) {
    if (literal === premise || literal.kind !== 'atom') continue;
    const slot = node.slotOf(literal);
    const row = node.unifier.rowOf(literal.atom.args, bindings);
    if (!node.code.isEvent[slot] || specificity(row, at(node.layout.columns, slot)) === 0) continue;
    const events = node.find(slot, row, ticks).flatMap((each) => intersection(each.ticks, ticks));
    events.sort((a, b) => a.to - b.to);
    if (events.length > 0) return [{ from: at(events, 0).from, to: lastOf(events) }];
  }
  return null;
}

/** Returns the last interval before a tick, or else the first after it. */
function nearest(entries: readonly Entry[], tick: number): Interval & { fact: Fact } {
  const all = entries.flatMap(({ fact, ticks }) => ticks.map((each) => ({ fact, ...each })));
  const earlier = all.filter(({ to }) => to < tick);
  if (earlier.length > 0) return earlier.reduce((last, each) => (last.to >= each.to ? last : each));
  return all.reduce((first, each) => (first.from <= each.from ? first : each));
}

/** Returns what kept the next tick from following this one, or null. */
function interruption(node: ReplayedNode, tick: number, deadline: number): Finding | null {
  const crash = node.log.crashes.find(({ before }) => before === tick + 1);
  const place = node.at(tick);
  const finding = (kind: Finding['kind'], note: string): Finding => ({ kind, ...place, note });
  if (crash !== undefined && crash.at > deadline)
    return finding('timing', `the process took no further tick by ${printTime(deadline)}`);
  if (crash !== undefined) {
    const time = printTime(crash.at);
    return finding('crashed', `it was not on disk when ${node.name} crashed at ${time}`);
  }
  if (tick !== lastOf(node.always)) return null;
  const { fault } = node.log;
  if (fault === undefined) return finding('no-input', 'the process took no further tick');
  return finding('failed', `${node.name} failed after this tick: ${fault}`);
}

export function fateOf({ loss, to }: LoggedMessage): string {
  if (loss === null) return 'it was still in flight when the run ended';
  if (loss.reason === 'failed') return `${to} failed while processing it: ${loss.fault}`;
  return {
    network: 'the network lost it',
    partition: 'it was lost in a network partition',
    down: `${to} had crashed when it arrived`,
    restarted: `${to} had restarted when it arrived`,
    unread: `${to} crashed before reading it`,
  }[loss.reason];
}

function lastOf(ticks: Ticks): number {
  return at(ticks, ticks.length - 1).to;
}

function printTicks(from: number, to: number): string {
  return from === to ? `tick ${from}` : `ticks ${from} to ${to}`;
}

/** Prints a simulated time, given in microseconds. */
export function printTime(us: number): string {
  return `${(us / 1000).toFixed(1)} ms`;
}
