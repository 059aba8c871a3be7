/**
 * Expands `once` and `replicated by` to the flat IR (ADR 45).
 *
 * The layers wrap a role from the inside out, and each sees the one before as an ordinary role:
 *
 *     role -> trial or undo log -> rejection -> loopback -> sessions -> delays -> buckets -> replica and log
 */

import { defined } from '../../base/assert.ts';
import type { Span } from '../../base/source.ts';
import type { MovableRole } from '../ir/buckets.ts';
import { type Design, designOf } from '../ir/design.ts';
import { withoutCapture } from '../ir/names.ts';
import type { Display, Program, Role } from '../ir/program.ts';
import { onceChannels } from '../ir/schema.ts';
import { sessionChannelNames } from '../ir/sessions.ts';
import { lowerDefaults, splitSums } from './aggregates.ts';
import { type Bucketing, Buckets, type bucketTemplates } from './buckets.ts';
import type { Family, PartitionedRole, ServiceParts } from './design.ts';
import { declaredNames, Expansion, type Module } from './expansion.ts';
import { inGroups, inPartitions } from './groups.ts';
import type { Layer } from './layers.ts';
import { addRejection, addSpecificationGate, canFaultInHost } from './limits.ts';
import { addLoopback } from './loopback.ts';
import { addSessions } from './once.ts';
import { asOneMember } from './one-member.ts';
import type { Log } from './ports.ts';
import { addReplica } from './replicate.ts';
import { namesOf } from './rows.ts';
import { simplify } from './simplify.ts';
import { isCarried, settlesAtOnce, withoutDisk } from './state.ts';
import { delaysAsInputs, timersAsDelays } from './timers.ts';
import { addTrial } from './trial.ts';
import { addUndo, canFaultLate } from './undo.ts';
import { addMemberBuckets, type MemberOptions } from './unreplicated.ts';

/** The files in `protocols/std` that the expansion instantiates. */
export type TemplateName =
  | 'undo'
  | 'loopback'
  | 'sessions'
  | 'delays'
  | 'replica'
  | 'audit'
  | 'batched'
  | 'contract'
  | (typeof bucketTemplates)[number];

/** The modules that a program uses. */
export interface Library {
  readonly logs: ReadonlyMap<string, Log>;
  readonly templates: ReadonlyMap<TemplateName, Module>;
}

export interface Expanded {
  readonly program: Program;
  /** The id or name in the written program that a clause comes from, or the span in a module. */
  readonly clauseOrigins: ReadonlyMap<string, string | Span>;
  /** The spans of the declarations that come from modules, by name. */
  readonly declarations: ReadonlyMap<string, Span>;
  /** One entry for each role that has batchers. */
  readonly services: readonly ServiceParts[];
  readonly families: readonly Family[];
  readonly partitioned: readonly PartitionedRole[];
  readonly movable: readonly MovableRole[];
  /** The channels on which the delays of replicated roles expire, with the relation of each. */
  readonly expiries: ReadonlyMap<string, string>;
}

export interface ExpandOptions {
  readonly replicates: boolean;
  readonly design?: Design;
  /** The buckets of each role whose state can move. */
  readonly buckets?: ReadonlyMap<string, Bucketing>;
}

/** Expands a program that has passed `checkServices`. Without `replicates`, returns its specification. */
export function expand(
  written: Program,
  library: Library,
  { replicates, design = {}, buckets }: ExpandOptions,
): Expanded {
  const expansion = startExpansion(written, library);
  const template = (name: TemplateName): Module => defined(library.templates.get(name), 'linked');
  const withSessions = written.roles.filter(({ name }) => onceChannels(written, name).length > 0);
  const replicated = written.roles.filter(({ log }) => replicates && log !== undefined);
  const suffixOf = (role: Role): string => (withSessions.length > 1 ? `_${role.name}` : '');
  const keysOf = (role: string) => designOf(design, role)?.keys ?? {};
  const errorOf = (role: Role): string => sessionChannelNames.error + suffixOf(role);

  for (const role of written.roles.filter(({ log }) => !replicates && log !== undefined)) {
    addSpecificationGate(expansion, role, errorOf(role));
  }
  const members = written.roles
    .filter((role) => !replicated.includes(role))
    .flatMap((role): MemberOptions[] => {
      const bucketing = buckets?.get(role.name);
      const waitsForDisk = role.relations.some(({ durable }) => durable);
      // The specification of a replicated role must hand out the same ids as its replicas.
      const isDurable = waitsForDisk || role.log !== undefined;
      const hasGroups = designOf(design, role.name)?.hasGroups === true;
      const options = {
        suffix: suffixOf(role),
        isDurable,
        waitsForDisk,
        isPartitioned: hasGroups,
        isMovable: bucketing !== undefined,
      };
      const sessions = withSessions.includes(role)
        ? addSessions(expansion, role.name, template('sessions'), options)
        : null;
      if (bucketing === undefined && hasGroups)
        inPartitions(expansion, role.name, keysOf(role.name));
      if (bucketing === undefined) return [];
      const state = namesOf(role.relations).filter((name) => isCarried(role, name));
      return [
        { ...bucketing, program: written, written: role, template, state, sessions, hasGroups },
      ];
    });
  expansion.trusted('aggregates', () => {
    for (const { name } of replicated) lowerDefaults(expansion, name);
  });
  expansion.trusted('one member', () => {
    for (const { name } of replicated) expansion.program = asOneMember(expansion.program, name);
  });
  for (const role of replicated) {
    const { name } = role;
    expansion.trusted('stable reads', () => withoutDisk(expansion, name));
    expansion.trusted('aggregates', () => splitSums(expansion, name));
    const needsHost = canFaultInHost(expansion.program, expansion.role(name));
    const needsUndo = canFaultLate(expansion.program, expansion.role(name));
    const isPaced = needsUndo || !settlesAtOnce(expansion.program, expansion.role(name));
    const error = errorOf(role);
    if (needsUndo)
      expansion.trusted('undo', () => addUndo(expansion, name, template('undo'), error));
    else expansion.trusted('trial', () => addTrial(expansion, name, error));
    const rejects = needsHost
      ? expansion.trusted('rejection', () => addRejection(expansion, name, error))
      : null;
    expansion.trusted('loopback', () => addLoopback(expansion, name, template('loopback')));
    expansion.trusted('delays', () => timersAsDelays(expansion, name));
    // From here on, `durable` marks the replicated state. The templates mark theirs likewise.
    expansion.change(name, (old) => ({
      relations: old.relations.map((each) => ({ ...each, durable: isCarried(old, each.name) })),
    }));
    const chosen = designOf(design, name);
    const isPartitioned = chosen?.hasGroups === true;
    const options = { suffix: suffixOf(role), isDurable: true, waitsForDisk: false, isPartitioned };
    const state = namesOf(expansion.role(name).relations.filter(({ durable }) => durable));
    const bucketing = buckets?.get(name);
    const isMovable = bucketing !== undefined;
    expansion.layers.push({ kind: 'state', isMovable });
    const sessions = withSessions.includes(role)
      ? addSessions(expansion, name, template('sessions'), { ...options, isMovable })
      : null;
    expansion.trusted('delays', () => delaysAsInputs(expansion, name, template('delays')));
    const log = defined(library.logs.get(role.log ?? ''), 'the checker has resolved the log');
    const reserved = declaredNames(log.program);
    const movable =
      bucketing &&
      new Buckets(expansion, { ...bucketing, written: role, template, state, sessions, reserved });
    expansion.program = withoutAnnotation(expansion.program, name);
    const replica = addReplica(expansion, name, {
      log,
      template: template('replica'),
      audit: library.templates.get('audit') ?? null,
      batching: chosen?.isBatched ? { design: chosen, template: template('batched') } : null,
      hasGroups: isPartitioned,
      isPaced,
      isQualified: replicated.length > 1,
      sessions,
      rejects,
      index: movable?.index ?? null,
    });
    if (movable !== undefined) expansion.movable.push(movable.inspect(replica));
  }
  // These come last, so that the logs have the same names as in the original.
  expansion.trusted('moves without a log', () => {
    for (const options of members) addMemberBuckets(expansion, options, template('delays'));
  });
  for (const family of expansion.families) {
    expansion.program = inGroups(expansion, family, keysOf(family.role));
  }
  // Lemmas describe the clauses as they were written.
  const roles = expansion.program.roles.map(
    ({ log, ...role }): Role => (log === undefined ? role : { ...role, sequential: true }),
  );
  expansion.program = { ...expansion.program, roles, lemmas: [] };
  return finishExpansion(expansion);
}

/** The replica paces the role, so the process may take several inputs in a tick. */
function withoutAnnotation(program: Program, name: string): Program {
  const roles = program.roles.map((role): Role => {
    const { sequential: _, log: __, ...plain } = role;
    return role.name === name ? plain : role;
  });
  return { ...program, roles };
}

function startExpansion(written: Program, { logs, templates }: Library): Expansion {
  const modules = [...logs.values(), ...templates.values()];
  const parameters = modules.flatMap(({ parameterNames }) => [...parameterNames.values()]);
  const expansion = new Expansion(
    written,
    new Set([...parameters, ...written.parameters.map(({ name }) => name)]),
  );
  for (const [template, { parameterNames }] of templates) {
    for (const [own, name] of parameterNames)
      expansion.templateParameters.push([name, `${template}_${own}`]);
  }
  return expansion;
}

/** The layers are kept beside the program, because that is copied to other threads. */
const layersByDisplay = new WeakMap<Display, readonly Layer[]>();

/** Returns the steps by which `expand` has made a program. There are none for any other program. */
export function layersOf({ display }: Program): readonly Layer[] {
  return (display && layersByDisplay.get(display)) ?? [];
}

/** Simplifies the program, and numbers its clauses. */
export function finishExpansion(expansion: Expansion): Expanded {
  const { spans, standIns, tolerated, addressed, carriers, services } = expansion;
  const { replicas, sessions, templateParameters } = expansion;
  const display = {
    standIns: [...standIns],
    tolerated,
    addressed,
    carriers,
    replicas,
    sessions,
    templateParameters,
  };
  layersByDisplay.set(display, expansion.layers);
  const simplified: Program = { ...withoutCapture(simplify(expansion)), display };
  return {
    ...numbered(simplified, spans),
    declarations: spans,
    services,
    families: expansion.families,
    partitioned: expansion.partitioned,
    movable: expansion.movable,
    expiries: expansion.expiries,
  };
}

/** Numbers the clauses of a program as the front end would number its text. */
function numbered(
  program: Program,
  spans: ReadonlyMap<string, Span>,
): Pick<Expanded, 'program' | 'clauseOrigins'> {
  const clauseOrigins = new Map<string, string | Span>();
  const roles = program.roles.map((role) => {
    const clauses = role.clauses.map((clause, index) => {
      const id = `${role.name}.${index + 1}`;
      clauseOrigins.set(id, spans.get(clause.id) ?? clause.id);
      return { ...clause, id };
    });
    return { ...role, clauses };
  });
  return { program: { ...program, roles }, clauseOrigins };
}
