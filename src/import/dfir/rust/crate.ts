/** The definitions around the flows: types, functions and constants. Modules are ignored. */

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
import { checked, child, lastName, type Node, operand, operands, optional } from './syntax.ts';

/** A function or constant of an `impl` block. */
export interface Member {
  readonly node: Node;
  readonly owner: string;
  readonly trait: Node | undefined;
}

/** The values of `Self` and of type parameters. */
export type Generics = ReadonlyMap<string, Type>;

export class Crate {
  readonly #items = new Map<string, Node[]>();
  readonly members: Member[] = [];
  /** `Trait for Type`, for each hand-written implementation. */
  readonly #implemented = new Map<string, Node>();

  /** Records the items at and below a node. */
  add(node: Node): void {
    if (node.type === 'impl_item') {
      const [owner, trait] = [lastName(child(node, 'type')), optional(node, 'trait')];
      if (trait !== undefined) this.#implemented.set(`${lastName(trait)} for ${owner}`, trait);
      for (const each of operands(optional(node, 'body'))) {
        this.members.push({ node: each, owner, trait });
      }
      return;
    }
    const name = optional(node, 'name')?.text;
    if (name !== undefined && /^(struct|enum|type|function|const|static)_item$/.test(node.type)) {
      this.#items.set(name, [...(this.#items.get(name) ?? []), node]);
    }
    for (const each of node.children) this.add(each);
  }

  /** Finds an item. Among several of that name, one in the file of `from` wins. */
  item(name: string, from: Node): Node | undefined {
    const found = this.#items.get(name) ?? [];
    return found.find(({ source }) => source === from.source) ?? found[0];
  }

  membersNamed(owner: string, name: string): readonly Member[] {
    return this.members.filter(
      (member) => member.owner === owner && optional(member.node, 'name')?.text === name,
    );
  }

  implementation(trait: string, owner: string): Node | undefined {
    return this.#implemented.get(`${trait} for ${owner}`);
  }

  /** Returns the names of the structs or enums that have a field or variant of this name. */
  ownersOf(part: string, kind: 'struct_item' | 'enum_item'): readonly string[] {
    const has = (node: Node): boolean => node.type === kind && partOf(node, part) !== undefined;
    return [...this.#items].filter(([, nodes]) => nodes.some(has)).map(([name]) => name);
  }

  /** Returns the comments of a struct, or of a variant of an enum. */
  commentsOf({ name, variant }: ProductType): readonly string[] {
    const [item] = this.#items.get(name) ?? [];
    return (item && variant !== '' ? partOf(item, variant) : item)?.comments ?? [];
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
    if (!/identifier$|^primitive_type$|^generic_type/.test(node.type)) return ANY;
    const args = operands(optional(node, 'type_arguments')).filter((a) => a.type !== 'lifetime');
    const name = lastName(node);
    return generics.get(name) ?? this.typeNamed(name, args.map(inner), node, depth);
  }

  typeNamed(name: string, args: readonly Type[], at: Node, depth = 0): Type {
    const item = this.item(name, at);
    if (item === undefined || !/^(struct|enum|type)_item$/.test(item.type)) {
      // A single letter is a parameter of a generic function.
      return libraryType(name, args) ?? (name.length === 1 ? ANY : { kind: 'opaque', name });
    }
    const custom = this.implementation('PartialEq', name) ?? this.implementation('Ord', name);
    if (custom !== undefined) {
      const why = 'our values are compared field by field';
      refuse(custom, `a hand-written \`${custom.text}\``, why, 'order the fields, and derive it');
    }
    const parameters = operands(optional(checked(item), 'type_parameters'))
      .filter(({ type }) => !type.startsWith('lifetime'))
      .map((each, index) => [(optional(each, 'name') ?? each).text, args[index] ?? ANY] as const);
    const inner = (type: Node): Type => this.typeAt(type, new Map(parameters), depth + 1);
    if (item.type === 'type_item') return inner(child(item, 'type'));
    const product = (owner: Node, variant: string): ProductType => {
      const parts = operands(optional(owner, 'body'));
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
    const [name = '', scope] = path.toReversed();
    const named = (each: string): Type => generics.get(each) ?? this.typeNamed(each, [], at);
    const variantIn = (owner: string | undefined): ReturnType<Crate['constructorAt']> => {
      const whole = owner === undefined ? ANY : named(owner);
      const variants = whole.kind === 'enum' ? whole.variants : [];
      const type = variants.find(({ variant }) => variant === name);
      return type && { type, whole };
    };
    if (!/^[A-Z]/.test(name)) return undefined;
    const scoped = variantIn(scope);
    if (scoped !== undefined) return scoped;
    const whole = named(name);
    if (whole.kind === 'product') return { type: whole, whole };
    if (scope !== undefined) return undefined;
    const owners = this.ownersOf(name, 'enum_item');
    const isUsed = (each: string): boolean => new RegExp(`\\b${each}::[*{]`).test(at.source.text);
    const [owner, another] = owners.length > 1 ? owners.filter(isUsed) : owners;
    const library = variantIn('Option') ?? variantIn('Result') ?? variantIn('Ordering');
    if (
      library === undefined &&
      (another !== undefined || (owner === undefined && owners.length > 0))
    ) {
      unsupported(at, `\`${name}\`, which several enums have, without its enum`);
    }
    return library ?? variantIn(owner);
  }
}

function partOf(item: Node, name: string): Node | undefined {
  return operands(optional(item, 'body')).find((part) => optional(part, 'name')?.text === name);
}

function libraryType(name: string, [first = ANY, second = ANY]: readonly Type[]): Type | undefined {
  const variants = (cases: Readonly<Record<string, readonly Type[]>>): Type => ({
    kind: 'enum',
    variants: Object.entries(cases).map(([variant, fields]) => tupleType(fields, name, variant)),
  });
  const pair = tupleType([first, second]);
  const known: readonly (readonly [RegExp, Type])[] = [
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
    [
      /^Pair$/,
      {
        ...pair,
        name,
        fields: new Map([
          ['a', first],
          ['b', second],
        ]),
      },
    ],
  ];
  return known.find(([pattern]) => pattern.test(name))?.[1];
}
