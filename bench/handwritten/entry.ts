/** The entry point of a process that runs the hand-written roles on the normal runtime. */
import { overrideEvaluator } from '../../src/service/runtime/node-process.ts';
import { handwritten } from './process.ts';

overrideEvaluator(handwritten);
