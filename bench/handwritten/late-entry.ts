/** As `entry.ts`, and the engine collects garbage when it likes: memory isn't flat then, and the code by hand is at its quickest. */
import { setFlagsFromString } from 'node:v8';
import './entry.ts';

setFlagsFromString('--heap-growing-percent=0');
