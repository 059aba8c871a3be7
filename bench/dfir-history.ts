/**
 * Measures whether the cost of a tick on the DFIR engine grows with the kept state. It times single
 * commands at an acceptor and a replica of the baseline Paxos, with 100 and with 1,000,000 log
 * entries or keys.
 *
 *     npx tsx bench/dfir-history.ts
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { buildSources } from '../src/service/dfir/build.ts';
import { generateSources } from '../src/service/dfir/project.ts';
import { engineCache } from '../src/tools/cli/input/dfir-engine.ts';
import { baseline } from '../test/support/protocols.ts';
import { headerLines } from './markdown-table.ts';

const program = baseline();
const channels = JSON.stringify(program.channels.map(({ name }) => name));
const main = readFileSync(new URL('dfir/history.rs', import.meta.url), 'utf8');
const sources = new Map(generateSources(program, { manifest: '' }));
sources.set('src/main.rs', `${main}\nconst CHANNELS: &[&str] = &${channels};\n`);
const built = await buildSources(sources, { cache: engineCache() });
if (built.kind === 'err') throw new Error(JSON.stringify(built.error.diagnostic));
console.log(headerLines(['Median time per command', '100 facts', '1,000,000 facts', 'Ratio']));
execFileSync(built.value.binary, { stdio: 'inherit' });
