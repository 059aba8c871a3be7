/** The diagnostics of a class that is used as a program. */

import type ts from 'typescript';
import { defineMessages, type Messages } from '../../base/diagnostic.ts';

interface Problem {
  readonly problem: string;
  readonly help: string;
}

type Code = 'CL0001' | 'CL0002' | 'CL0003' | 'CL0004' | 'CL0005';

const render = ({ problem, help }: Problem) => ({ message: problem, help: help ? [help] : [] });

export const classMessages: Messages<Record<Code, Problem>> = defineMessages<
  Record<Code, Problem>
>()({
  CL0001: {
    title: 'TypeScript error',
    remedy: 'Correct the class, so that it passes the type checker.',
    render,
  },
  CL0002: {
    title: 'no class that can be served',
    remedy: 'Export one class as the default, and change the member that the message names.',
    render,
  },
  CL0003: {
    title: 'type that cannot be serialized',
    remedy: 'Use plain data in fields, arguments and results.',
    render,
  },
  CL0004: {
    title: 'code on which replicas could disagree',
    remedy: 'Compute the value in the caller, and pass it as an argument.',
    render,
  },
  CL0005: {
    title: 'class that fails to load',
    remedy: 'Correct the import or the initializer that fails.',
    render,
  },
});

/** A problem at a place in one of the class's files. */
export interface Finding extends Problem {
  readonly code: Code;
  readonly file: ts.SourceFile;
  readonly start: number;
  readonly end: number;
}

export function finding(code: Code, node: ts.Node, problem: string, help: string): Finding {
  return { code, file: node.getSourceFile(), start: node.getStart(), end: node.end, problem, help };
}
