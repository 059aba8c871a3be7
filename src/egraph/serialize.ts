/**
 * Writes and reads the JSON format of egraph-serialize, which the extractors and visualizers of
 * other engines use. The format lists e-nodes by id, the root e-classes, and data about e-classes.
 * A child is the id of any e-node in the child's e-class.
 */
import { defined } from '../base/assert.ts';
import { isJsonObject, type JsonObject } from '../base/json-document.ts';
import { err, ok, type Result } from '../base/result.ts';
import type { EGraph, ENode } from './egraph.ts';
import type { ClassId, NodeId } from './ids.ts';

export type SerializedEGraph = {
  /** The e-nodes by id, in document order. */
  readonly nodes: ReadonlyMap<string, SerializedNode>;
  readonly rootClasses: readonly string[];
  /** The type of each e-class that has one. */
  readonly classTypes: ReadonlyMap<string, string>;
};

export type SerializedNode = {
  readonly op: string;
  /** Node ids, each of which stands for its e-class. */
  readonly children: readonly string[];
  readonly eclass: string;
  readonly cost: number;
  readonly isSubsumed: boolean;
  /** Further fields, which are written for our own viewer. Other readers ignore them. */
  readonly extra?: object;
};

export type SerializeOptions<P> = {
  readonly roots?: readonly ClassId[];
  /** Prints the operator and payload. The default is `op` or `op[payload key]`. */
  readonly opText?: (node: ENode<P>, id: NodeId) => string;
  readonly typeOf?: (id: ClassId) => string | undefined;
  readonly extraOf?: (id: NodeId) => object;
};

/**
 * Serializes a rebuilt e-graph. E-classes are numbered from 0, and e-nodes are named
 * `class.position`.
 */
export function serialize<P>(
  egraph: EGraph<P>,
  options: SerializeOptions<P> = {},
): SerializedEGraph {
  const classes = egraph.classes();
  const names = new Map(classes.map((id, index) => [id, `${index}`] as const));
  const nameOf = (id: ClassId): string =>
    defined(names.get(egraph.find(id)), 'every e-class has a name');
  const nodes = new Map<string, SerializedNode>();
  const classTypes = new Map<string, string>();
  const opText = options.opText ?? ((node) => defaultOpText(egraph, node));
  for (const id of classes) {
    const eclass = nameOf(id);
    const type = options.typeOf?.(id);
    if (type !== undefined) classTypes.set(eclass, type);
    for (const [position, member] of egraph.nodesOf(id).entries()) {
      const node = egraph.node(member);
      nodes.set(`${eclass}.${position}`, {
        op: opText(node, member),
        children: node.children.map((child) => `${nameOf(child)}.0`),
        eclass,
        cost: 1,
        isSubsumed: false,
        ...(options.extraOf && { extra: options.extraOf(member) }),
      });
    }
  }
  return { nodes, rootClasses: (options.roots ?? []).map(nameOf), classTypes };
}

/** Prints the JSON document, one e-node per line. */
export function printSerialized(serialized: SerializedEGraph): string {
  const nodes = [...serialized.nodes].map(([id, node]) => {
    const { op, children, eclass, cost, isSubsumed, extra } = node;
    const data = { op, children, eclass, cost, ...(isSubsumed && { subsumed: true }), ...extra };
    return `${JSON.stringify(id)}:${JSON.stringify(data)}`;
  });
  const types = [...serialized.classTypes].map(
    ([eclass, type]) => `${JSON.stringify(eclass)}:${JSON.stringify({ type })}`,
  );
  const roots = JSON.stringify(serialized.rootClasses);
  const fields = [
    `"nodes":{\n${nodes.join(',\n')}\n}`,
    `"root_eclasses":${roots}`,
    `"class_data":{${types.join(',\n')}}`,
  ];
  return `{${fields.join(',\n')}}\n`;
}

/** Prints an e-node's operator and payload as `op` or `op[payload key]`. */
function defaultOpText<P>(egraph: EGraph<P>, { op, payload }: ENode<P>): string {
  return payload === undefined ? op : `${op}[${egraph.symbols.payloadKey(payload)}]`;
}

/** A reason why serialized data is not a valid e-graph. */
export type SerializationProblem = { readonly message: string };

/** The maximum number of problems reported for one document. */
const problemsMax = 100;

/**
 * Parses and validates egraph-serialize JSON. Returns up to 100 problems at once: invalid JSON,
 * fields of the wrong type, and children or roots that do not exist. Unknown fields are ignored.
 */
export function readSerialized(
  text: string,
): Result<SerializedEGraph, readonly SerializationProblem[]> {
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    return err([{ message: `not JSON: ${error instanceof Error ? error.message : 'unreadable'}` }]);
  }
  const problems: string[] = [];
  const serialized = readGraph(parsed, problems);
  if (problems.length === 0) return ok(serialized);
  return err(problems.slice(0, problemsMax).map((message) => ({ message })));
}

function readGraph(parsed: unknown, problems: string[]): SerializedEGraph {
  const empty = { nodes: new Map(), rootClasses: [], classTypes: new Map() };
  if (!isJsonObject(parsed)) {
    problems.push('expected an object with `nodes` and `root_eclasses`');
    return empty;
  }
  const { nodes: found, root_eclasses: roots = [], class_data: data = {} } = parsed;
  if (!isJsonObject(found)) {
    problems.push('`nodes` must be an object of nodes by id');
    return empty;
  }
  const nodes = new Map<string, SerializedNode>();
  for (const [id, value] of Object.entries(found)) {
    const node = readNode(id, value, problems);
    if (node !== undefined) nodes.set(id, node);
  }
  const rootClasses = isStringArray(roots) ? roots : [];
  if (!isStringArray(roots)) problems.push('`root_eclasses` must be a list of class names');
  checkReferences(found, nodes, rootClasses, problems);
  return { nodes, rootClasses, classTypes: readTypes(data, problems) };
}

function readNode(id: string, value: unknown, problems: string[]): SerializedNode | undefined {
  if (!isJsonObject(value)) {
    problems.push(`node \`${id}\` must be an object`);
    return undefined;
  }
  const { op, children = [], eclass, cost = 1, subsumed = false } = value;
  const complain = (field: string, expected: string): void => {
    problems.push(`node \`${id}\`: \`${field}\` must be ${expected}`);
  };
  const hasOp = typeof op === 'string';
  const hasChildren = isStringArray(children);
  const hasClass = typeof eclass === 'string';
  const hasCost = typeof cost === 'number';
  const hasFlag = typeof subsumed === 'boolean';
  if (!hasOp) complain('op', 'a string');
  if (!hasChildren) complain('children', 'a list of node ids');
  if (!hasClass) complain('eclass', 'a class name');
  if (!hasCost) complain('cost', 'a number');
  if (!hasFlag) complain('subsumed', 'true or false');
  if (!(hasOp && hasChildren && hasClass && hasCost && hasFlag)) return undefined;
  return { op, children, eclass, cost, isSubsumed: subsumed };
}

function checkReferences(
  found: JsonObject,
  nodes: ReadonlyMap<string, SerializedNode>,
  roots: readonly string[],
  problems: string[],
): void {
  const classes = new Set<string>();
  for (const [id, node] of nodes) {
    classes.add(node.eclass);
    for (const child of node.children) {
      if (!Object.hasOwn(found, child)) {
        problems.push(`node \`${id}\` has a child \`${child}\` that doesn't exist`);
      }
    }
  }
  for (const root of roots) {
    if (!classes.has(root)) problems.push(`root class \`${root}\` has no nodes`);
  }
}

function readTypes(data: unknown, problems: string[]): ReadonlyMap<string, string> {
  const types = new Map<string, string>();
  if (!isJsonObject(data)) {
    problems.push('`class_data` must be an object by class');
    return types;
  }
  for (const [eclass, value] of Object.entries(data)) {
    const { type }: JsonObject = isJsonObject(value) ? value : {};
    if (typeof type === 'string') types.set(eclass, type);
    else if (type !== undefined && type !== null) {
      problems.push(`class \`${eclass}\`: \`type\` must be a string`);
    }
  }
  return types;
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
