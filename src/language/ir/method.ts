/** How applications see a request that calls a method of a class (docs/reference/classes.md). */

/** The part of JSON Schema 2020-12 that describes TypeScript types. `{}` allows any JSON. */
export type JsonSchema = {
  readonly type?: 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object';
  /** The JavaScript value that the JSON stands for. */
  readonly format?: 'undefined' | 'bigint' | 'date-time' | 'set' | 'map';
  /** In the type of a field: the name of a numbered variant of an enum. */
  readonly title?: string;
  readonly const?: boolean | number | string;
  readonly anyOf?: readonly JsonSchema[];
  readonly prefixItems?: readonly JsonSchema[];
  readonly minItems?: number;
  readonly items?: JsonSchema | false;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: JsonSchema | false;
  /**
   * Within one parameter, `x-ref` stands for the schema whose `x-anchor` is the same. The standard
   * `$anchor` would have to be unique in a whole OpenAPI document.
   */
  readonly 'x-anchor'?: number;
  readonly 'x-ref'?: number;
};

export interface Method {
  /** Unlike the name of the channel, it may be a keyword. */
  readonly name: string;
  /** An object with the parameters in their order. It lacks the key. */
  readonly parameters: JsonSchema;
  readonly result: JsonSchema;
  /** Valid arguments. */
  readonly example: Readonly<Record<string, unknown>>;
  /**
   * Present if `lift` has translated the method. Its request then has a column for the key, for each
   * parameter and perhaps for the time. `defaults` has null for a parameter that must be given.
   */
  readonly lifted?: { readonly defaults: readonly unknown[] };
}

/** How a call ended. Its reply has the result as JSON if it `returned`, and otherwise a message. */
export type CallOutcome = 'returned' | 'threw' | 'invalid';

/** An error that a class did not throw itself. The property `diagnose` of its function returns it. */
export interface RuntimeError {
  /** The subject of a sentence, such as `The alarm`. */
  readonly origin: string;
  /** The name and the message. */
  readonly text: string;
  readonly stack: string;
  readonly breach: Breach | null;
}

/** A call has tried to change a frozen object, or has used a global of Node.js or of a browser. */
export type Breach = 'frozen' | 'missing-global';

/** From this position on, counted from 1, embedded code comes from `file:line`, or `""` if not the user's. */
export type CodePlace = readonly [line: number, column: number, place: string];

/** Places are comments, so that moving a line of a class does not change the hash of its plan. */
export function printCodePlaces(places: readonly CodePlace[]): string {
  const entries = places.map(([line, column, at]) => `${line}:${column}=${JSON.stringify(at)}`);
  return `// Code places: ${entries.join(' ')}\n`;
}

/** Reads what `printCodePlaces` has written into the text of a program. */
export function codePlacesIn(text: string): readonly CodePlace[] {
  const [comment = ''] = /^\/\/ Code places: .*/m.exec(text) ?? [];
  const entries = comment.matchAll(/(\d+):(\d+)="(.*?)"/g);
  return Array.from(entries, ([, line, column, place = '']) => [
    Number(line),
    Number(column),
    place,
  ]);
}

/** The column with the sender's clock. A repetition with the same idempotency key may change it. */
export const SENT_AT = 'call_sent_at';

export interface UpgradeContext {
  /** The time of the upgrade, in milliseconds since 1970. */
  readonly atMs: number;
  /** Whether the old version uses `setAlarm`, and whether the new one does. */
  readonly hadAlarms: boolean;
  readonly hasAlarms: boolean;
}

/** A name as its source has it. Only a private member has an owner, which is its class. */
export type DeclaredName = readonly [module: string, owner: string, name: string];

/** What the sources of a class say about its stored data. */
export interface Declarations {
  readonly fields: Readonly<Record<string, JsonSchema>>;
  /** The fields of every class, by the name of its prototype. */
  readonly classes: Readonly<Record<string, JsonSchema>>;
  /** The values of `Enum.Variant`, one for each module that declares it. */
  readonly variants: Readonly<Record<string, readonly unknown[]>>;
  /** By top-level variable of the bundle. */
  readonly names: Readonly<Record<string, DeclaredName>>;
}

/**
 * What an upgrade needs of a class. It is the property `version` of the class's function. Earlier
 * compilers and controllers lack the optional parts.
 */
export interface ClassVersion extends Partial<Declarations> {
  readonly fields: Declarations['fields'];
  /** The exported functions whose names start with `upgrade`. */
  readonly mappings: readonly string[];
  /** Returns the contents of a constant, to which stored instances refer by its name. */
  readonly describe: (constant: string) => string;
  /** Names the built-in class that a stored prototype extends. */
  readonly baseOf?: (prototype: string) => string;
  /** Converts an instance that another version has stored. Throws if that fails. */
  readonly upgrade: (
    key: string,
    state: string,
    mapping: string | null,
    old: ClassVersion,
    context?: UpgradeContext,
  ) => string;
  /** The stored fields of a new instance, or null if they are not always the same. */
  readonly initial?: string | null;
  /** True if the constructor sets an alarm. */
  readonly startsWithAlarm?: boolean;
  /** Returns the length and the end of an instance's sleep, or null if it has no alarm. */
  readonly sleepOf?: (state: string) => Record<'sleepMs' | 'wakesAtMs', number> | null;
  /** Describes a change of the types that needs a mapping, as in `the field n is removed`. */
  readonly breakingChange?: (old: ClassVersion) => string | undefined;
  /** Names the old fields in which a new instance differs from a converted new one of the old version. */
  readonly changedInitialFields?: (
    mapping: string | null,
    old: ClassVersion,
    context: UpgradeContext,
  ) => readonly string[];
}

const embeddedCode = /\bextern(?: cost \S+)?\s+javascript ("[^"\\]*(?:\\.[^"\\]*)*")/;

/** Finds the code of the first `javascript` function in a printed program, without the parser. */
export function embeddedCodeIn(text: string): string | null {
  const literal = embeddedCode.exec(text)?.[1];
  return literal === undefined ? null : JSON.parse(literal);
}
