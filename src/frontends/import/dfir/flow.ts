/** Finds the flows in Rust files, and parses DFIR's surface syntax into a graph of operators. */

import { parse as parsePath } from 'node:path';
import { reachable } from '../../../base/graph.ts';
import { cover, type Source } from '../../../base/source.ts';
import { nearestName } from '../../../base/suggest.ts';
import type { Origin } from '../importer.ts';
import { malformed, refuse } from './messages.ts';
import { type Crate, isDeclaration } from './rust/crate.ts';
import {
  checked,
  child,
  lastName,
  type Node,
  operand,
  operands,
  optional,
  type Parse,
  parseRange,
  syntaxError,
} from './rust/syntax.ts';

export interface Statement extends Origin {
  readonly comments: readonly string[];
}

export interface Operator {
  kind: string;
  /** The name of the operator in the source. */
  readonly at: Node;
  readonly statement: Statement;
  readonly lifetimes: readonly string[];
  readonly types: readonly Node[];
  readonly args: readonly Node[];
  readonly inputs: Edge[];
  /** The name of the statement that the operator is part of, if it has one. */
  readonly label: string | undefined;
  /** True if the operator's output is what `label` refers to. */
  isNamed: boolean;
}

export interface Edge {
  readonly from: Operator;
  /** The ports at both ends. Each is empty if the source names none. */
  readonly output: string;
  readonly input: string;
  readonly statement: Statement;
}

export interface Flow {
  /** The name of the enclosing function, or else of the file. */
  readonly name: string;
  readonly at: Origin;
  /** The parameters and `let` statements that precede the flow, outermost first. */
  readonly surroundings: readonly Node[];
  readonly statements: readonly Statement[];
  readonly operators: readonly Operator[];
  /** The operator whose output each name refers to. */
  readonly outputs: ReadonlyMap<string, Operator>;
}

/** A flow that is not parsed yet, since it may turn out to be a client's. */
export interface Block {
  readonly name: string;
  readonly at: Origin;
  readonly parse: () => Flow;
}

const flowMacro = /^(dfir|hydroflow)_syntax(_\w+)?$/;
const flowMacroCall = /_syntax\w*!/;

/** Adds the definitions of a file to `crate`, and returns its flows. */
export function readFile(source: Source, parse: Parse, crate: Crate): readonly Block[] {
  const stem = parsePath(source.name).name;
  const root = parse(source, source.text, 0);
  const blocks: Block[] = [];
  const add = (name: string, at: Origin, tokens: Node, surroundings: readonly Node[]): void => {
    const graph = (): Flow => ({ name, at, surroundings, ...parseFlow(tokens, parse, crate) });
    blocks.push({ name, at, parse: graph });
  };
  const visit = (node: Node, name: string, outer: readonly Node[]): void => {
    if (node.type === 'macro_invocation' && flowMacro.test(lastName(child(node, 'macro')))) {
      add(name, child(node, 'macro'), operand(node, 1), outer);
    }
    const isFunction = node.type === 'function_item';
    const functionName = isFunction ? child(node, 'name').text : name;
    const flowName = functionName === 'main' ? stem : functionName;
    const visible = isFunction ? [...operands(optional(node, 'parameters'))] : [...outer];
    for (const each of node.children) {
      visit(each, flowName, visible);
      if (each.type === 'let_declaration') visible.push(each);
    }
  };
  visit(root, stem, []);
  // A bare file has the statements of a flow at its top level, without a macro around them.
  const withoutComments = source.text.replace(/\/\/.*/g, '');
  const hasStatements = !root.children.every(isDeclaration) && source.text.includes('->');
  const isBare = hasStatements && !flowMacroCall.test(withoutComments);
  if (!isBare) {
    crate.add(flowMacroCall.test(source.text) ? checked(root) : root);
    return blocks;
  }
  const wrapped = parseRange(parse, source, { start: 0, end: source.text.length }, 'm!{', '\n}');
  add(stem, { source, span: { start: 0, end: 0 } }, operand(operand(wrapped), 1), []);
  return blocks;
}

type Graph = Pick<Flow, 'statements' | 'operators' | 'outputs'>;

/** One end of a pipeline: an operator or a name, and a port. */
interface End {
  readonly target: Operator | Node;
  readonly port: string;
}

type Ends = Readonly<Record<'first' | 'last', End>>;

function parseFlow(tree: Node, parse: Parse, crate: Crate): Graph {
  const builder = new GraphBuilder(parse);
  let tokens: Node[] = [];
  const finish = (): void => {
    const [first, last] = [tokens[0], tokens.at(-1)];
    if (first === undefined || last === undefined) return;
    const at = { source: tree.source, span: cover(first.span, last.span) };
    if (isItem(tokens)) {
      crate.add(parseRange(parse, at.source, at.span, '', ';'));
    } else {
      const comments = tokens.flatMap((token) => token.comments);
      builder.add(pipelineTokens(tokens), { ...at, comments });
    }
    tokens = [];
  };
  for (const token of checked(tree).children.slice(1, -1)) {
    if (token.text === 'loop' && tokens.length === 0) {
      const why = 'its iterations are a second clock inside a tick';
      refuse(token, 'a `loop` block', why, 'write the recursion as a cycle of operators');
    }
    if (token.text === 'let' && tokens.length === 0) {
      const help = 'write a `const`, or put the `let` before a `dfir_syntax!` block in a function';
      malformed(token, 'a flow cannot have a `let` between its statements', help);
    }
    if (token.type !== ';') tokens.push(token);
    if (token.type === ';' || (token.text.startsWith('{') && isItem(tokens))) finish();
  }
  finish();
  return builder.graph();
}

/** A bare file may have Rust items between its statements. `ǂ` is a `#` (see `SINGLETON`). */
function isItem([first, second]: readonly Node[]): boolean {
  if (first?.text === 'mod') return second?.type === 'identifier';
  return /^(#!?|ǂ|pub|use|enum|struct|fn|impl|const|type)$/.test(first?.text ?? '');
}

/**
 * Returns the tokens that give a statement its structure, with `r#in` as `in`. Type arguments are
 * left out, because their brackets, arrows and `=` are not those of the flow.
 */
function pipelineTokens(tokens: readonly Node[]): readonly Node[] {
  const kept: Node[] = [];
  let depth = 0;
  for (const [index, token] of tokens.entries()) {
    const { text } = token;
    if (text === 'mod' || text.startsWith('$') || tokens[index + 1]?.text === '!') {
      const why = 'modules of flows, and flows that other macros complete, are unsupported';
      refuse(token, `\`${text}\` in a pipeline`, why, 'write the whole flow in one block');
    }
    if (/^<+$/.test(text)) depth += text.length;
    else if (depth === 0) kept.push({ ...token, text: text.replace(/^r#/, '') });
    else if (/^>+$/.test(text)) depth -= text.length;
  }
  return kept;
}

/** Returns the name or number in `[..]`, or the empty text for any other token. */
function portOf(token: Node | undefined): string {
  const port = token?.text.startsWith('[') ? token.children.at(-2) : undefined;
  if (port?.type !== 'integer_literal') return port?.text ?? '';
  return `${Number(port.text.replace(/_|[iu]\w+$/g, ''))}`;
}

class GraphBuilder {
  readonly #parse: Parse;
  readonly #statements: Statement[] = [];
  readonly #operators: Operator[] = [];
  readonly #names = new Map<string, Ends>();
  readonly #arrows: { from: End; to: End; statement: Statement }[] = [];

  constructor(parse: Parse) {
    this.#parse = parse;
  }

  add(tokens: readonly Node[], statement: Statement): void {
    this.#statements.push(statement);
    const [name, equals] = tokens;
    if (name === undefined || equals?.text !== '=') {
      this.#pipeline(tokens, statement, undefined);
      return;
    }
    if (this.#names.has(name.text)) {
      malformed(name, `\`${name.text}\` is defined twice`, 'rename one of them');
    }
    let { first, last } = this.#pipeline(tokens.slice(2), statement, name.text);
    if (!('kind' in last.target) && last.port !== '') {
      // `puts = received[Put]` needs an operator to carry its name.
      const alias = { kind: 'identity', at: name, lifetimes: [], types: [], args: [] };
      const to = { target: this.#operator(alias, statement, name.text), port: '' };
      this.#arrows.push({ from: last, to, statement });
      last = to;
    }
    if ('kind' in last.target) last.target.isNamed = true;
    this.#names.set(name.text, { first, last });
  }

  graph(): Graph {
    for (const { from, to, statement } of this.#arrows) {
      const [source, output] = this.#resolve(from, 'last');
      const [sink, input] = this.#resolve(to, 'first');
      sink.inputs.push({ from: source, output, input, statement });
    }
    const outputs = new Map(
      [...this.#names].map(([name, { last }]) => [name, this.#resolve(last, 'last')[0]]),
    );
    return { statements: this.#statements, operators: this.#operators, outputs };
  }

  #resolve(
    { target, port }: End,
    side: keyof Ends,
    passed: readonly string[] = [],
  ): readonly [Operator, string] {
    if ('kind' in target) return [target, port];
    const names = [...passed, target.text];
    if (passed.includes(target.text)) {
      const cycle = names.slice(passed.indexOf(target.text)).join(' = ');
      const help = 'put an operator, such as `union()`, into one of them';
      malformed(target, `these names only refer to each other: \`${cycle}\``, help);
    }
    const end = this.#names.get(target.text)?.[side];
    if (end === undefined) {
      const nearest = nearestName(target.text, [...this.#names.keys()]);
      const help = nearest ? `did you mean \`${nearest}\`?` : `define it: \`${target.text} = ..;\``;
      malformed(target, `no pipeline is named \`${target.text}\``, help);
    }
    return this.#resolve({ target: end.target, port: port || end.port }, side, names);
  }

  #pipeline(tokens: readonly Node[], statement: Statement, label: string | undefined): Ends {
    const arrow = tokens.findIndex(({ text }) => text === '->');
    if (arrow < 0) return this.#element(tokens, statement, label);
    const left = this.#element(tokens.slice(0, arrow), statement, label);
    const right = this.#pipeline(tokens.slice(arrow + 1), statement, label);
    this.#arrows.push({ from: left.last, to: right.first, statement });
    return { first: left.first, last: right.last };
  }

  #element(tokens: readonly Node[], statement: Statement, label: string | undefined): Ends {
    const input = portOf(tokens[0]);
    const output = tokens.length > 1 ? portOf(tokens.at(-1)) : '';
    const core = tokens.slice(input === '' ? 0 : 1, output === '' ? undefined : -1);
    const [head, tail] = [core[0], core.at(-1)];
    const help = 'a statement has the form `name = operator() -> [port]name;`';
    if (head === undefined || tail === undefined)
      malformed(statement, 'an operator is missing', help);
    const span = cover(head.span, tail.span);
    if (head === tail && head.text.startsWith('(')) {
      const inner = pipelineTokens(head.children.slice(1, -1));
      const { first, last } = this.#pipeline(inner, statement, label);
      return {
        first: { ...first, port: input || first.port },
        last: { ...last, port: output || last.port },
      };
    }
    const argumentsAt = core.findIndex(({ type }) => type === 'token_tree');
    const isCall = argumentsAt === core.length - 1 && !core.some(({ text }) => text === '=');
    const isSimple = head === tail ? /^\p{XID_Continue}+$/u.test(head.text) : isCall;
    if (!isSimple) {
      const message = 'expected one operator or name; a `;` or `->` may be missing';
      malformed({ source: head.source, span }, message, help);
    }
    const target =
      head === tail ? head : this.#call({ source: head.source, span }, statement, label);
    return { first: { target, port: input }, last: { target, port: output } };
  }

  #call(at: Origin, statement: Statement, label: string | undefined): Operator {
    // The grammar leaves a flow as tokens, so the call is parsed as the value of a constant.
    const item = operand(parseRange(this.#parse, at.source, at.span, 'const C:T=', ';'));
    const call = child(item, 'value');
    if (call.type !== 'call_expression') syntaxError(call);
    const callee = child(call, 'function');
    const generics = operands(optional(callee, 'type_arguments'));
    const written = {
      kind: lastName(callee).replace(/^r#/, ''),
      at: callee,
      lifetimes: generics.filter(({ type }) => type === 'lifetime').map(({ text }) => text),
      types: generics.filter(({ type }) => type !== 'lifetime'),
      args: operands(child(call, 'arguments')),
    };
    return this.#operator(written, statement, label);
  }

  #operator(
    written: Pick<Operator, 'kind' | 'at' | 'lifetimes' | 'types' | 'args'>,
    statement: Statement,
    label: string | undefined,
  ): Operator {
    const operator = { ...written, statement, label, inputs: [], isNamed: false };
    this.#operators.push(operator);
    return operator;
  }
}

/** Returns the operators that feed `start`. The search does not pass those that `stops` accepts. */
export function upstreamOf(
  start: Operator,
  stops: (operator: Operator) => boolean = () => false,
): ReadonlySet<Operator> {
  const feeders = ({ inputs }: Operator): Operator[] => inputs.map(({ from }) => from);
  return reachable(feeders(start), (operator) => (stops(operator) ? [] : feeders(operator)));
}
