/** As `entry.ts`, and the engine collects garbage when it likes, so that the runtime's setting can't be what slows the code by hand. */
import { setFlagsFromString } from 'node:v8';
import './entry.ts';

setFlagsFromString('--heap-growing-percent=0');
