/**
 * Interns operator names, payloads and symbols (pairs of the two) as small integers, so that
 * comparing e-nodes needs only integer comparisons.
 */
import { defined } from '../../base/assert.ts';
import { type OpId, opId, type SymbolId, symbolId } from '../ids.ts';
import type { PayloadKey } from '../term.ts';
import { IntVector } from '../typed-arrays.ts';

/** The payload number of an e-node without a payload. */
const noPayload = 0;

export class SymbolTable<P> {
  readonly payloadKey: PayloadKey<P>;
  /** The operator and the payload number of each symbol. Generated search code reads both. */
  readonly ops: IntVector = new IntVector();
  readonly payloadNumbers: IntVector = new IntVector();
  readonly #opNames: string[] = [];
  readonly #opByName = new Map<string, OpId>();
  readonly #payloads: P[] = [];
  readonly #payloadKeys: string[] = [''];
  readonly #payloadByKey = new Map<string, number>();
  /** Avoids recomputing the key of a payload object. Payloads are immutable. */
  #payloadByObject: WeakMap<object, number> | undefined;
  /**
   * For each operator, its symbol without a payload. Most operators have no other symbol, and a map
   * for each would be expensive for small e-graphs.
   */
  readonly #plainSymbols: (SymbolId | undefined)[] = [];
  /** For each operator, a map from payload number to symbol. */
  readonly #symbols: (Map<number, SymbolId> | undefined)[] = [];

  constructor(payloadKey: PayloadKey<P>) {
    this.payloadKey = payloadKey;
  }

  get opCount(): number {
    return this.#opNames.length;
  }

  /** Interns an operator name. */
  op(name: string): OpId {
    const found = this.#opByName.get(name);
    if (found !== undefined) return found;
    const op = opId(this.#opNames.length);
    this.#opNames.push(name);
    this.#opByName.set(name, op);
    this.#plainSymbols.push(undefined);
    this.#symbols.push(undefined);
    return op;
  }

  findOp(name: string): OpId | undefined {
    return this.#opByName.get(name);
  }

  opName(op: OpId): string {
    return defined(this.#opNames[op], 'the operator was interned by this table');
  }

  /** Interns the symbol for an operator and a payload. */
  symbol(op: OpId, payload: P | undefined): SymbolId {
    return this.symbolOfNumber(op, this.payloadNumber(payload));
  }

  findSymbol(op: OpId, payload: P | undefined): SymbolId | undefined {
    const number =
      payload === undefined ? noPayload : this.#payloadByKey.get(this.payloadKey(payload));
    return number === undefined ? undefined : this.#symbolOf(op, number);
  }

  symbolOfNumber(op: number, payloadNumber: number): SymbolId {
    const found = this.#symbolOf(op, payloadNumber);
    if (found !== undefined) return found;
    const symbol = symbolId(this.ops.length);
    this.ops.push(op);
    this.payloadNumbers.push(payloadNumber);
    if (payloadNumber === noPayload) {
      this.#plainSymbols[op] = symbol;
    } else {
      this.#symbols[op] ??= new Map();
      this.#symbols[op].set(payloadNumber, symbol);
    }
    return symbol;
  }

  payloadNumber(payload: P | undefined): number {
    if (payload === undefined) return noPayload;
    if (typeof payload !== 'object' || payload === null) return this.#internPayload(payload);
    const known = this.#payloadByObject?.get(payload);
    if (known !== undefined) return known;
    const number = this.#internPayload(payload);
    this.#payloadByObject ??= new WeakMap();
    this.#payloadByObject.set(payload, number);
    return number;
  }

  /** The first payload interned under this number, or `undefined` for `noPayload`. */
  payload(payloadNumber: number): P | undefined {
    return this.#payloads[payloadNumber - 1];
  }

  opOf(symbol: SymbolId): OpId {
    return opId(this.ops.get(symbol));
  }

  payloadOf(symbol: SymbolId): P | undefined {
    return this.payload(this.payloadNumbers.get(symbol));
  }

  payloadKeyOf(symbol: SymbolId): string {
    return this.#payloadKeys[this.payloadNumbers.get(symbol)] ?? '';
  }

  #symbolOf(op: number, payloadNumber: number): SymbolId | undefined {
    return payloadNumber === noPayload
      ? this.#plainSymbols[op]
      : this.#symbols[op]?.get(payloadNumber);
  }

  #internPayload(payload: P): number {
    const key = this.payloadKey(payload);
    const found = this.#payloadByKey.get(key);
    if (found !== undefined) return found;
    this.#payloads.push(payload);
    this.#payloadKeys.push(key);
    this.#payloadByKey.set(key, this.#payloads.length);
    return this.#payloads.length;
  }
}
