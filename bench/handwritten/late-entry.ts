/**
 * Like entry.ts, but with V8's default heap growth, so that the runtime's garbage collector setting
 * cannot be what slows the baseline.
 */
import { setFlagsFromString } from 'node:v8';
import './entry.ts';

setFlagsFromString('--heap-growing-percent=0');
