/** The plan hash, which peers compare in the handshake. */
import { sha256 } from '../base/digest.ts';
import { printProgram } from '../ir/print/program.ts';
import type { Program } from '../ir/program.ts';

/** Returns the SHA-256 hash of the printed program and the number of clients. */
export function planHash(program: Program, clients: number): string {
  return sha256(`${printProgram(program)}\n${clients}`);
}
