/** Rust's name resolution: modules, blocks and `use` declarations. Visibility is ignored. */

import { basename, dirname, parse as parsePath } from 'node:path';
import type { Source, Span } from '../../../../base/source.ts';
import { refuse } from '../messages.ts';
import { child, integerTypeName, type Node, operands, optional, segments } from './syntax.ts';

/** A module or a block. */
interface Scope {
  readonly source: Source;
  readonly span: Span;
  readonly parent: Scope | undefined;
  /** The name of a module. A block has none. */
  readonly name: string | undefined;
  readonly items: Node[];
  /** The name of a glob import is `*`. */
  readonly uses: { readonly name: string; readonly path: readonly string[] }[];
}

/** What a path names. Without an item or a module, `rest` is its full path in a library. */
export interface Target {
  /** Has several entries if the name is ambiguous. */
  readonly items: readonly Node[];
  readonly module?: Scope;
  /** The segments after the item, such as a variant. */
  readonly rest: readonly string[];
}

const prelude = /^(Option|Some|None|Result|Ok|Err|Vec|String|Box|Default|drop)$/;
const libraries = /^(std|core|alloc|dfir_rs|hydroflow|lattices)$/;
const rootFile = /^(main|lib)$/;

export class Scopes {
  readonly #scopes: Scope[] = [];
  /** The lookups in progress. Imports may be cyclic. */
  readonly #pending: { readonly scope: Scope; readonly name: string }[] = [];

  /** Opens the scope of a block or an inline module. Returns false if it is known already. */
  open(node: Node, name?: string): boolean {
    const parent = this.#at(node);
    if (parent.parent !== undefined && parent.span.start === node.span.start) return false;
    this.#scopes.push({ source: node.source, span: node.span, parent, name, items: [], uses: [] });
    return true;
  }

  define(item: Node): void {
    this.#at(item).items.push(item);
  }

  /** Records the argument of a `use` declaration. */
  use(tree: Node, prefix: readonly string[] = []): void {
    const inner = optional(tree, 'path') ?? operands(tree)[0];
    const below = (node: Node | undefined) => [...prefix, ...(node ? segments(node) : [])];
    const record = (written: readonly string[], alias?: string): void => {
      const path = written.length > 1 && written.at(-1) === 'self' ? written.slice(0, -1) : written;
      this.#at(tree).uses.push({ name: alias ?? path.at(-1) ?? '', path });
    };
    if (tree.type === 'use_list') for (const each of operands(tree)) this.use(each, prefix);
    else if (tree.type === 'scoped_use_list')
      this.use(child(tree, 'list'), below(optional(tree, 'path')));
    else if (tree.type === 'use_wildcard') record(below(inner), '*');
    else if (tree.type === 'use_as_clause') record(below(inner), child(tree, 'alias').text);
    else record(below(tree));
  }

  /** Resolves a path that is written at `from`. */
  resolve(path: readonly string[], from: Node): Target {
    return this.#resolve(path, this.#at(from));
  }

  /** Returns the innermost scope around a node. */
  #at({ source, span }: Node): Scope {
    const found = this.#scopes.findLast(
      (each) =>
        each.source === source && each.span.start <= span.start && span.end <= each.span.end,
    );
    if (found !== undefined) return found;
    const stem = parsePath(source.name).name;
    const file: Scope = {
      source,
      span: { start: -Infinity, end: Infinity },
      parent: undefined,
      name: stem === 'mod' ? basename(dirname(source.name)) : stem,
      items: [],
      uses: [],
    };
    this.#scopes.push(file);
    return file;
  }

  /** `isPrefix` says that the path must name a module or a type. */
  #resolve(path: readonly string[], from: Scope, isPrefix = false): Target {
    const [first = '', ...rest] = path;
    const wantsPrefix = isPrefix || rest.length > 0;
    const isRelative = /^(crate|super|self)$/.test(first) && wantsPrefix;
    let found = isRelative ? this.#relative(first, from) : this.#inScope(from, first, wantsPrefix);
    if (libraries.test(first) && found === undefined) return { items: [], rest: path };
    // The file that declares a module, or imports a name, may be missing from the given ones.
    if (!isRelative) found ??= this.#anywhere(first, from, wantsPrefix);
    if (found !== undefined) return this.#descend(found, rest, isPrefix);
    if (isRelative && rest.length > 0) {
      const [next = '', ...others] = rest;
      const guessed = this.#anywhere(next, from, isPrefix || others.length > 0);
      if (guessed !== undefined) return this.#descend(guessed, others, isPrefix);
    }
    return this.#inPackage(path, from, isPrefix);
  }

  /** Looks a name up in a scope and in those around it, up to the nearest module. */
  #inScope(scope: Scope, name: string, isPrefix: boolean): Target | undefined {
    const found = this.#lookUp(scope, name, isPrefix);
    const outer = scope.name === undefined ? scope.parent : undefined;
    return found ?? (outer && this.#inScope(outer, name, isPrefix));
  }

  /** A binary refers to the library of its package by the name of the package. */
  #inPackage(path: readonly string[], from: Scope, isPrefix: boolean): Target {
    const [first = '', name, ...rest] = path;
    const mayBePackage = /^[a-z]/.test(first) && !integerTypeName.test(first);
    if (name === undefined || !mayBePackage) return { items: [], rest: path };
    const library = this.#file(/^lib$/, from);
    let found = library && this.#lookUp(library, name, isPrefix || rest.length > 0);
    if (rest.length > 0) found ??= this.#fileModule(name, from);
    return found ? this.#descend(found, rest, isPrefix) : { items: [], rest: path };
  }

  #descend(target: Target, path: readonly string[], isPrefix: boolean): Target {
    const [name, ...rest] = path;
    if (name === undefined) return target;
    const { module } = target;
    if (module === undefined) return { ...target, rest: [...target.rest, ...path] };
    const wantsPrefix = isPrefix || rest.length > 0;
    const isSuper = name === 'super';
    let found = isSuper ? this.#relative(name, module) : this.#lookUp(module, name, wantsPrefix);
    if (!isSuper && wantsPrefix) found ??= this.#fileModule(name, module);
    if (found === undefined) return { items: [], rest: [module.name ?? '', ...path] };
    return this.#descend(found, rest, isPrefix);
  }

  #relative(keyword: string, from: Scope): Target | undefined {
    const moduleOf = (scope: Scope): Scope =>
      scope.name === undefined && scope.parent ? moduleOf(scope.parent) : scope;
    const fileOf = (scope: Scope): Scope => (scope.parent ? fileOf(scope.parent) : scope);
    const current = moduleOf(from);
    let module: Scope | undefined = current;
    if (keyword === 'crate') {
      const isRoot = rootFile.test(fileOf(from).name ?? '');
      const isAlone = this.#scopes.every(({ source }) => source === from.source);
      module = isRoot || isAlone ? fileOf(from) : this.#file(rootFile, from);
    } else if (keyword === 'super' && current.parent) {
      module = moduleOf(current.parent);
    } else if (keyword === 'super') {
      const file = current.source.name;
      const parentFolder = basename(file) === 'mod.rs' ? dirname(dirname(file)) : dirname(file);
      const parent = this.#fileModule(basename(parentFolder), current);
      module = parent?.module ?? this.#file(rootFile, current);
    }
    return module && { items: [], module, rest: [] };
  }

  /** Looks a name up among the items and imports of one scope. */
  #lookUp(scope: Scope, name: string, isPrefix: boolean): Target | undefined {
    const items = itemsOf(scope, name, isPrefix);
    if (items.length > 0) return { items, rest: [] };
    const module = this.#scopes.find((each) => each.parent === scope && each.name === name);
    if (module !== undefined && isPrefix) return { items: [], module, rest: [] };
    return this.#unlessPending(scope, name, () => {
      const named = scope.uses.filter((each) => each.name === name);
      const imported = named.map(({ path }) => this.#resolve(path, scope, isPrefix));
      const [first] = imported;
      if (first) return { ...first, items: [...new Set(imported.flatMap((each) => each.items))] };
      return this.#throughGlobs(scope, name, isPrefix);
    });
  }

  /** Runs the lookup of a name in a scope. Returns undefined if that is already in progress. */
  #unlessPending(scope: Scope, name: string, lookUp: () => Target | undefined): Target | undefined {
    if (this.#pending.some((each) => each.scope === scope && each.name === name)) return undefined;
    this.#pending.push({ scope, name });
    try {
      return lookUp();
    } finally {
      this.#pending.pop();
    }
  }

  #throughGlobs(scope: Scope, name: string, isPrefix: boolean): Target | undefined {
    for (const { path } of scope.uses.filter((each) => each.name === '*')) {
      const { module, items } = this.#globbed(path, scope);
      const found = module && this.#lookUp(module, name, isPrefix);
      if (found) return found;
      const [owner] = items;
      if (owner?.type === 'enum_item' && partOf(owner, name)) return { items, rest: [name] };
    }
    return undefined;
  }

  /** Resolves the path of a glob import, but not through other globs of the same scope. */
  #globbed(path: readonly string[], scope: Scope): Target {
    const isPrefix = true;
    const found = this.#unlessPending(scope, '*', () => this.#resolve(path, scope, isPrefix));
    return found ?? { items: [], rest: path };
  }

  /** Finds a name that is not in scope as a file, or at the top of any file. */
  #anywhere(name: string, from: Scope, isPrefix: boolean): Target | undefined {
    if (prelude.test(name)) return undefined;
    const files = this.#scopes.filter(({ parent }) => parent === undefined);
    const items = files.flatMap((file) => itemsOf(file, name, isPrefix));
    if (items.length > 0) return { items, rest: [] };
    return isPrefix ? this.#fileModule(name, from) : undefined;
  }

  #fileModule(name: string, from: Scope): Target | undefined {
    const module = /^\w+$/.test(name) ? this.#file(new RegExp(`^${name}$`), from) : undefined;
    return module && { items: [], module, rest: [] };
  }

  /** Finds the file of a module: below the file of `from`, or else in the nearest folder. */
  #file(name: RegExp, from: Scope): Scope | undefined {
    const fromPath = from.source.name.replace(/\.rs$/, '').split(/[\\/]/);
    // Counts the shared folders. A file that lies in a side branch loses half a point.
    const nearness = ({ source }: Scope): number => {
      const folders = source.name.split(/[\\/]/).slice(0, -1);
      const differs = folders.findIndex((folder, index) => folder !== fromPath[index]);
      return differs < 0 ? folders.length : differs - 0.5;
    };
    const files = this.#scopes.filter(({ parent }) => parent === undefined);
    const named = files.filter((file) => name.test(file.name ?? ''));
    return named.toSorted((a, b) => nearness(b) - nearness(a))[0];
  }
}

export function isTypeItem({ type }: Node): boolean {
  return /^(struct|enum|type)_item$/.test(type);
}

function itemsOf({ items }: Scope, name: string, isPrefix: boolean): readonly Node[] {
  return items.filter(
    (item) => optional(item, 'name')?.text === name && (!isPrefix || isTypeItem(item)),
  );
}

/** Returns a field of a struct, or a variant of an enum. */
export function partOf(item: Node, name: string): Node | undefined {
  return operands(optional(item, 'body')).find((part) => optional(part, 'name')?.text === name);
}

/** Returns the one definition of the name at `at`, if any. Refuses several different ones. */
export function unambiguous(definitions: readonly Node[], at: Node): Node | undefined {
  const [first] = definitions;
  if (first === undefined || definitions.every(({ text }) => text === first.text)) return first;
  const places = definitions.map(({ source, span }) => {
    const line = source.text.slice(0, span.start).split('\n').length;
    return `${basename(source.name)}:${line}`;
  });
  refuse(
    at,
    `the ambiguous name \`${optional(first, 'name')?.text}\``,
    `it is defined at ${places.join(' and ')}`,
    'name its module in a `use`, or rename or remove the definitions that do not apply',
  );
}
