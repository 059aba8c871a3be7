/**
 * `import --format dfir`: translates flows in DFIR's surface syntax
 * (docs/reference/importing.md#dfir).
 */

import { at as itemAt } from '../../../base/assert.ts';
import type { Diagnostic } from '../../../base/diagnostic.ts';
import { err, ok } from '../../../base/result.ts';
import type { Source } from '../../../base/source.ts';
import { didYouMean } from '../../../base/suggest.ts';
import type { Importer, ImportInput, Origin, Translation } from '../importer.ts';
import { type Block, type Flow, readFile } from './flow.ts';
import { assumption, malformed, NO_OVERFLOW, NO_PRINTING, Refusal, refusal } from './messages.ts';
import { claimGlobal } from './names.ts';
import { formerNames } from './operators.ts';
import { assembleProgram } from './program.ts';
import { Crate } from './rust/crate.ts';
import { isCapitalized, loadParser, type Parse } from './rust/syntax.ts';
import type { Role, System } from './system.ts';
import { translate } from './translate.ts';
import { CLIENT } from './types.ts';
import { invalidWiring, readWiring, type Wiring } from './wiring.ts';

export const dfirImporter: Importer = {
  extensions: ['.rs', '.dfir', '.hf'],
  translate: async (input) => {
    const parse = await loadParser();
    try {
      const { errors, ...translation } = translateFiles(input, parse);
      return errors.length > 0 ? err(distinct(errors)) : ok(translation);
    } catch (thrown) {
      if (thrown instanceof Refusal) return err([thrown.diagnostic]);
      const isStackOverflow = thrown instanceof RangeError && /call stack/.test(thrown.message);
      if (!isStackOverflow) throw thrown;
      const why = 'its expressions or pipelines are nested too deeply';
      return err([refusal(startOf(input.files), 'this program', why, 'name their parts')]);
    }
  },
};

function startOf(files: readonly Source[]): Origin {
  return { source: itemAt(files, 0), span: { start: 0, end: 0 } };
}

function translateFiles(
  input: ImportInput,
  parse: Parse,
): Translation & { errors: readonly Diagnostic[] } {
  const wiring = readWiring(input.wiring);
  const crate = new Crate();
  const given = input.files.flatMap((file) => readFile(file, parse, crate));
  // The flows of other modules count only if the given files, such as a `main.rs`, have none.
  const nearby = modulesOf(input).flatMap((file) => readFile(file, parse, crate));
  const blocks = given.length > 0 ? given : nearby;
  if (blocks.length === 0) {
    const help =
      'give a file with a `dfir_syntax!` block, its folder, or a file of bare statements';
    malformed(startOf(input.files), 'there is no flow to import', help);
  }
  const warnings: Diagnostic[] = [];
  const system: System = {
    crate,
    parse,
    wiring,
    roles: rolesOf(blocks, wiring, warnings),
    inferred: new Map(),
    givesIdentity: new Set(),
    takesIdentity: new Set(),
    countedMessages: new Set(),
  };
  const translated = translate(system);
  const { round } = translated;
  if (round.errors.length > 0)
    return { kind: 'translation', fragments: [], warnings, errors: round.errors };
  const unused = Object.keys(wiring.values).find((name) => !round.valuesUsed.has(name));
  if (unused !== undefined) {
    const entry = wiring.originOf(['values', unused]);
    invalidWiring(entry, `no flow reads \`${unused}\``, 'remove or rename the entry');
  }
  for (const { name, members, flow } of system.roles) {
    if (members !== undefined || !round.sizes.has(name)) continue;
    const help = `to change that, edit the parameter, or give \`roles: {${name}: {members: ..}}\` in a wiring file`;
    warnings.push(
      assumption(flow.at, `\`${name}\` is taken to have ${round.sizes.get(name)} members`, help),
    );
  }
  const fragments = assembleProgram(system, translated);
  return {
    kind: 'translation',
    fragments,
    warnings: distinct([...warnings, ...round.warnings]),
    errors: [],
  };
}

/** The name in `mod name`, `crate::name` or `super::{name, ..}`. */
const moduleReference = /\b(?:mod\s+|(?:crate|super)::\{?\s*)(\w+)/g;

/** Reads the modules that the given files refer to, if they are in the same folder. */
function modulesOf({ files, readBeside }: ImportInput): readonly Source[] {
  const found = new Map(files.map((file) => [file.name, file]));
  for (const file of found.values()) {
    const references = file.text.matchAll(moduleReference);
    // A capitalized name is not a module, but an item at the root of the crate.
    const names = [...references].flatMap(([, name = '']) =>
      isCapitalized(name) ? ['main', 'lib'] : [name],
    );
    for (const name of names) {
      const module = readBeside?.(file, `${name}.rs`);
      if (module !== undefined && !found.has(module.name)) found.set(module.name, module);
    }
  }
  return [...found.values()].filter((file) => !files.includes(file));
}

/** Makes a role of each flow, except for those of clients. */
function rolesOf(
  blocks: readonly Block[],
  wiring: Wiring,
  warnings: Diagnostic[],
): readonly Role[] {
  const keys = new Set<string>();
  const named = blocks.map((block) => {
    // A role is named after the function around its flow: `run_server` gives `server`.
    const hint = block.name.replace(/^(run|make|build|create|start)_|_(flow|main)$/g, '');
    const isGeneric = /^(main|lib|flow|<stdin>|-)$/.test(hint);
    return { block, key: claimGlobal(isGeneric ? 'node' : hint, keys) };
  });
  for (const key of Object.keys(wiring.roles).filter((each) => !keys.has(each))) {
    const [help = `the flows are ${[...keys].join(', ')}`] = didYouMean(key, keys);
    invalidWiring(wiring.originOf(['roles', key]), `there is no flow \`${key}\``, help);
  }
  const taken = new Set([CLIENT]);
  const hasServer = named.some(({ key }) => !key.includes(CLIENT));
  const roles = named.flatMap(({ block, key }) => {
    const { name = key, members, external } = wiring.roles[key] ?? {};
    if (external === true) return [];
    if (external === undefined && key.includes(CLIENT) && hasServer) {
      const help = `to import it as a role, give \`roles: {${key}: {external: false}}\` in a wiring file`;
      const message = 'this flow is taken to be the client, and the workload replaces it';
      warnings.push(assumption(block.at, message, help));
      return [];
    }
    const flow = modernized(block.parse(), wiring, warnings);
    return [{ name: claimGlobal(name, taken), members, flow }];
  });
  if (roles.length === 0)
    invalidWiring(wiring.originOf(['roles']), 'every flow is external', 'keep at least one');
  return roles;
}

/** Operators whose names show that a flow was written for an early version of Hydroflow. */
const earlyOperator = /^(merge|group_by|next_tick|recv_\w+)$/;
const operatorWithState = /^(cross_)?join$|_keyed$|^unique$/;

/** Gives the operators their current names. */
function modernized(flow: Flow, wiring: Wiring, warnings: Diagnostic[]): Flow {
  const isOld = flow.operators.some(({ kind }) => earlyOperator.test(kind));
  for (const operator of flow.operators)
    operator.kind = formerNames.get(operator.kind) ?? operator.kind;
  const withoutLifetime = flow.operators.find(
    ({ kind, lifetimes }) => operatorWithState.test(kind) && lifetimes.length === 0,
  );
  if (isOld && withoutLifetime !== undefined && wiring.persistence === undefined) {
    const message = "an operator without a lifetime is taken to be `'tick`";
    const help =
      "early versions of Hydroflow meant `'static`; write the lifetime, or give `persistence: static` in a wiring file";
    warnings.push(assumption(withoutLifetime.at, message, help));
  }
  return flow;
}

/** Drops repeated diagnostics. An assumption (DF0004) or a general remark is said only once. */
function distinct(diagnostics: readonly Diagnostic[]): readonly Diagnostic[] {
  const first = new Map<string, Diagnostic>();
  for (const diagnostic of diagnostics) {
    const { code, message, source, span } = diagnostic;
    const isGeneral = code === 'DF0004' || message === NO_PRINTING || message === NO_OVERFLOW;
    const key = isGeneral ? message : [message, source?.name, span?.start].join();
    if (!first.has(key)) first.set(key, diagnostic);
  }
  return [...first.values()];
}
