/** The definitions around the flows: types, functions and constants. */

import { unusedName } from '../../../../base/unused-name.ts';
import { refuse, unsupported } from '../messages.ts';
import {
  ANY,
  BOOL,
  INT,
  NATURAL,
  numbered,
  type ProductType,
  STRING,
  type Type,
  tupleType,
} from '../types.ts';
import { alteringSerdeOption, isEnabled } from './attributes.ts';
import { isTypeItem, partOf, Scopes, type Target, unambiguous } from './scopes.ts';
import {
  checked,
  child,
  descendants,
  isCapitalized,
  lastName,
  type Node,
  operand,
  operands,
  optional,
  segments,
} from './syntax.ts';

/** A function or constant of an `impl` block. */
export interface Member {
  readonly node: Node;
  readonly owner: string;
  readonly trait: Node | undefined;
}

/** The values of `Self` and of type parameters. */
export type Generics = ReadonlyMap<string, Type>;

export class Crate {
  readonly #scopes = new Scopes();
  /** The structs, enums and aliases. Different ones of one name get a number after it. */
  readonly #types = new Map<string, Node>();
  readonly #typeNames = new Map<Node, string>();
  readonly #impls: Node[] = [];
  #members: readonly Member[] | undefined;

  /** Records the items at and below a node. A block that is known already is skipped. */
  add(node: Node, parent?: Node): void {
    const name = optional(node, 'name')?.text;
    const isModule = node.type === 'declaration_list' && parent?.type === 'mod_item';
    if (isModule) this.#scopes.open(node, child(parent, 'name').text);
    if (node.type === 'block' && node.children.some(isDeclaration)) {
      const isNew = this.#scopes.open(node);
      if (!isNew) return;
    }
    const imported = node.type === 'use_declaration' ? optional(node, 'argument') : undefined;
    if (imported !== undefined) this.#scopes.use(imported);
    if (node.type === 'impl_item') this.#impls.push(node);
    if (name !== undefined && /^(struct|enum|type|function|const|static)_item$/.test(node.type)) {
      this.#scopes.define(node);
      if (isTypeItem(node)) this.#addType(node, name);
    }
    if (isDeclaration(node)) this.#members = undefined;
    // The members of an `impl` or a `trait` are not in scope by their names.
    const children = /^(impl|trait)_item$/.test(node.type)
      ? operands(optional(node, 'body')).flatMap((member) => member.children)
      : node.children;
    for (const each of children) this.add(each, node);
  }

  #addType(item: Node, name: string): void {
    // Flows that talk to each other may each have a copy of their message type.
    const visibilityOrLayout = /\bpub\b(\(\w+\))?|\/\/.*|[\s,]/g;
    const shape = (node: Node): string => node.text.replace(visibilityOrLayout, '');
    const twin = [...this.#types].find(([, other]) => shape(other) === shape(item))?.[0];
    const unique = twin ?? unusedName(name, new Set(this.#types.keys()));
    if (twin === undefined) this.#types.set(unique, item);
    this.#typeNames.set(item, unique);
  }

  /** Resolves a path that is written at `from`. */
  resolve(path: readonly string[], from: Node): Target {
    return this.#scopes.resolve(path, from);
  }

  /** Finds the item that a whole path names. Refuses an ambiguous path. */
  item(path: readonly string[], from: Node): Node | undefined {
    const { items, rest } = this.resolve(path, from);
    return rest.length === 0 ? unambiguous(items, from) : undefined;
  }

  #ownerOf(impl: Node): string {
    const type = child(impl, 'type');
    const [item] = this.resolve(segments(type), type).items;
    return (item && this.#typeNames.get(item)) ?? lastName(type);
  }

  get members(): readonly Member[] {
    this.#members ??= this.#impls.flatMap((impl) => {
      const [owner, trait] = [this.#ownerOf(impl), optional(impl, 'trait')];
      return operands(optional(impl, 'body')).map((node) => ({ node, owner, trait }));
    });
    return this.#members;
  }

  /** Refuses a name that several `impl` blocks of a type define, except for those of `From`. */
  membersNamed(owner: string, name: string, at: Node): readonly Member[] {
    const found = this.members.filter(
      (member) => member.owner === owner && optional(member.node, 'name')?.text === name,
    );
    if (name === 'from') return found;
    const definitions = found.map(({ node }) => node);
    unambiguous(definitions, at);
    return found.slice(0, 1);
  }

  /** Returns the name of the trait in a hand-written `impl Trait for Owner`. */
  implementation(trait: string, owner: string): Node | undefined {
    const found = this.#impls.find((impl) => {
      const written = optional(impl, 'trait');
      return written && lastName(written) === trait && this.#ownerOf(impl) === owner;
    });
    return found && optional(found, 'trait');
  }

  /** Returns the names of the structs or enums that have a field or variant of this name. */
  ownersOf(part: string, kind: 'struct_item' | 'enum_item'): readonly string[] {
    const has = (node: Node): boolean => node.type === kind && partOf(node, part) !== undefined;
    return [...this.#types].filter(([, node]) => has(node)).map(([name]) => name);
  }

  /** Returns the comments of a struct, or of a variant of an enum. */
  commentsOf({ name, variant }: ProductType): readonly string[] {
    const item = this.#types.get(name);
    const commented = item && variant !== '' ? partOf(item, variant) : item;
    return commented?.comments ?? [];
  }

  /** Refuses the type of a message if a value of it may not arrive as it was sent. */
  checkSerialized(type: Type): void {
    if (type.kind === 'enum') for (const each of type.variants) this.checkSerialized(each);
    if ('item' in type) this.checkSerialized(type.item);
    if (type.kind !== 'product') return;
    for (const field of type.fields.values()) this.checkSerialized(field);
    const item = this.#types.get(type.name);
    if (item === undefined) return;
    const why = 'our messages arrive as they were sent';
    const instead = 'remove it, and convert the message in a `map`';
    for (const attribute of descendants(item).flatMap(({ attributes }) => attributes)) {
      const option = alteringSerdeOption(attribute.text);
      if (option !== undefined)
        refuse(attribute, `\`serde(${option})\` in a message`, why, instead);
    }
    const custom =
      this.implementation('Serialize', type.name) ?? this.implementation('Deserialize', type.name);
    if (custom !== undefined) refuse(custom, `a hand-written \`${custom.text}\``, why, instead);
  }

  /** Translates a type. References and smart pointers are transparent. */
  typeAt(node: Node | undefined, generics: Generics = new Map(), depth = 0): Type {
    if (node === undefined || node.text === '_') return ANY;
    if (depth > 24) {
      refuse(node, 'a recursive type', 'our types are finite', 'refer to its parts by an id');
    }
    const inner = (each: Node): Type => this.typeAt(each, generics, depth + 1);
    if (node.type === 'reference_type') return inner(child(node, 'type'));
    if (node.type === 'bracketed_type') return inner(operand(node));
    if (node.type === 'array_type') return { kind: 'list', item: inner(child(node, 'element')) };
    if (/^(tuple|unit)_type$/.test(node.type)) return tupleType(operands(node).map(inner));
    const isNamedType = /identifier$|^primitive_type$|^generic_type/.test(node.type);
    if (!isNamedType) return ANY;
    const args = operands(optional(node, 'type_arguments')).filter((a) => a.type !== 'lifetime');
    return this.typeAtPath(segments(node), args.map(inner), node, generics, depth);
  }

  /** Translates the type that a path at `at` names. */
  typeAtPath(
    path: readonly string[],
    args: readonly Type[],
    at: Node,
    generics: Generics = new Map(),
    depth = 0,
  ): Type {
    const generic = generics.get(path.join('::'));
    if (generic !== undefined) return generic;
    const item = this.item(path, at);
    const name = (item && this.#typeNames.get(item)) ?? this.resolve(path, at).rest.at(-1);
    return this.#typeOf(name ?? path.at(-1) ?? '', item, args, depth);
  }

  /** Returns the type whose values have this `name`. */
  typeNamed(name: string): Type {
    return this.#typeOf(name, this.#types.get(name), [], 0);
  }

  #typeOf(name: string, item: Node | undefined, args: readonly Type[], depth: number): Type {
    if (item === undefined || !isTypeItem(item)) {
      // A single letter is a parameter of a generic function.
      return libraryType(name, args) ?? (name.length === 1 ? ANY : { kind: 'opaque', name });
    }
    const custom = this.implementation('PartialEq', name) ?? this.implementation('Ord', name);
    if (custom !== undefined) {
      const why = 'our values are compared field by field';
      refuse(custom, `a hand-written \`${custom.text}\``, why, 'order the fields, and derive it');
    }
    const declared = operands(optional(checked(item), 'type_parameters'));
    const parameters = declared.filter(({ type }) => !type.startsWith('lifetime'));
    const names = parameters.map((parameter) => (optional(parameter, 'name') ?? parameter).text);
    const generics = new Map(names.map((parameter, index) => [parameter, args[index] ?? ANY]));
    const inner = (type: Node): Type => this.typeAt(type, generics, depth + 1);
    if (item.type === 'type_item') return inner(child(item, 'type'));
    const product = (owner: Node, variant: string): ProductType => {
      const parts = operands(optional(owner, 'body'));
      const attributes = parts.flatMap((part) => part.attributes);
      const varying = attributes.find(({ text }) => isEnabled(text) === undefined);
      if (varying !== undefined) unsupported(varying, 'a field that only some builds have');
      const fields = parts.every(({ type }) => type === 'field_declaration')
        ? new Map(parts.map((part) => [child(part, 'name').text, inner(child(part, 'type'))]))
        : numbered(parts.map(inner));
      const hasOwnDefault = this.implementation('Default', name) !== undefined;
      return { kind: 'product', name, variant, fields, hasOwnDefault };
    };
    if (item.type === 'struct_item') return product(item, '');
    const variants = operands(child(item, 'body'));
    return { kind: 'enum', variants: variants.map((v) => product(v, child(v, 'name').text)) };
  }

  /** Resolves the path of a struct or a variant. `whole` is the struct, or the variant's enum. */
  constructorAt(
    path: readonly string[],
    generics: Generics,
    at: Node,
  ): { readonly type: ProductType; readonly whole: Type } | undefined {
    const { items, rest } = this.resolve(path, at);
    const name = rest.at(-1) ?? path.at(-1) ?? '';
    const variantIn = (whole: Type): ReturnType<Crate['constructorAt']> => {
      const variants = whole.kind === 'enum' ? whole.variants : [];
      const type = variants.find(({ variant }) => variant === name);
      return type && { type, whole };
    };
    if (!isCapitalized(name)) return undefined;
    const item = unambiguous(items, at);
    if (item !== undefined && rest.length === 1) {
      return variantIn(this.#typeOf(this.#typeNames.get(item) ?? '', item, [], 0));
    }
    const scoped =
      path.length > 1 ? variantIn(this.typeAtPath(path.slice(0, -1), [], at, generics)) : undefined;
    if (scoped !== undefined) return scoped;
    const whole = this.typeAtPath(path, [], at, generics);
    if (whole.kind === 'product') return { type: whole, whole };
    if (path.length > 1 || item !== undefined) return undefined;
    const libraryEnums = ['Option', 'Result', 'Ordering'].map(
      (each) => libraryType(each, []) ?? ANY,
    );
    const library = libraryEnums.map(variantIn).find(Boolean);
    if (library !== undefined || rest.length > 1) return library;
    const [owner, another] = this.ownersOf(name, 'enum_item');
    if (another !== undefined)
      unsupported(at, `\`${name}\`, which several enums have, without its enum`);
    return owner === undefined ? undefined : variantIn(this.typeNamed(owner));
  }
}

/** True for an item or a `use`, as opposed to a statement. */
export function isDeclaration({ type }: Node): boolean {
  return /_item$|^use_declaration$/.test(type);
}

function libraryType(name: string, [first = ANY, second = ANY]: readonly Type[]): Type | undefined {
  const variants = (cases: Readonly<Record<string, readonly Type[]>>): Type => ({
    kind: 'enum',
    variants: Object.entries(cases).map(([variant, fields]) => tupleType(fields, name, variant)),
  });
  const pair = tupleType([first, second]);
  const pairFields = new Map(Object.entries({ a: first, b: second }));
  const known: readonly (readonly [RegExp, Type])[] = [
    [/^[ui](8|16|32)$/, { kind: 'int', natural: name.startsWith('u'), isNarrow: true }],
    [/^(u\d+|usize|Duration)$/, NATURAL],
    [/^(i\d+|isize)$/, INT],
    [/^bool$/, BOOL],
    [/^(String|str|char)$/, STRING],
    [/^SocketAddr(V4|V6)?$/, { kind: 'address', role: '' }],
    [/^(Box|Rc|Arc|Cow)$/, first],
    [/^Option$/, variants({ None: [], Some: [first] })],
    [/^Result$/, variants({ Ok: [first], Err: [second] })],
    [/^Ordering$/, variants({ Less: [], Equal: [], Greater: [] })],
    [/^(Vec|VecDeque)$/, { kind: 'list', item: first }],
    [/^SetUnion$/, { kind: 'set', item: 'item' in first ? first.item : ANY }],
    [/^MapUnion$/, { kind: 'map', item: 'item' in first ? first.item : ANY }],
    [/^((Fx)?Hash|BTree|Singleton|Array)Set$|^SetUnion(?!With)/, { kind: 'set', item: first }],
    [/^((Fx)?Hash|BTree|Singleton|Array)Map$|^MapUnion(?!With)/, { kind: 'map', item: pair }],
    [/^Max$/, { kind: 'max', item: first }],
    [/^Min$/, { kind: 'min', item: first }],
    [/^DomPair$/, { kind: 'lex', item: pair }],
    [/^Pair$/, { ...pair, name, fields: pairFields }],
  ];
  return known.find(([pattern]) => pattern.test(name))?.[1];
}
