/** The draft of a wiring file, and the example of the documentation. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { codeBlocks, missingLines, shownCommands } from '../../../support/markdown.ts';
import { soak } from '../../../support/tiers.ts';
import { freshFolder, run } from '../../../tools/cli/support.ts';
import { importAgain, importFiles } from './support.ts';

const encode = (sink: string): string =>
  `\`map(|(a, m)| (a, serialize_to_bytes(m))) -> dest_sink(${sink})\` \`null()\``;
const decode = (stream: string, types: string): string =>
  `\`null()\` \`source_stream(${stream}) -> map(|m| deserialize_from_bytes::<(${types})>(m.unwrap().1).unwrap())\``;

/** A shop asks every depot for a price, and answers with the lowest. */
const quotes = {
  'main.rs': '// datalog!(r#"not(a, program)"#)\nfn main() {}',
  'shop_front.rs': `
    let inbox = ports.remove("receive_from$clients$0").unwrap().into_source();
    let outbox = ports.remove("send_to$clients$0").unwrap().into_sink();
    let port = ports.remove("send_to$stores$0").unwrap();
    let stores = port.keys.clone();
    let wanted = u32::try_from(stores.len()).unwrap();
    let asks = port.into_sink();
    let bids = ports.remove("receive_from$stores$0").unwrap().into_source();
    datalog!(r#"
      .input depots \`repeat_iter(stores.clone()) -> map(|d| (d,))\`
      .input wanted \`repeat_iter([(wanted,),])\`
      .async search \`null::<(u32,i64,String)>()\` \`source_stream(inbox) -> map(|m| parse(m))\`
      .async best \`map(|(a, m)| (a, render(m))) -> dest_sink(outbox)\` \`null()\`
      .async inquiry ${encode('asks')}
      .async offerU ${decode('bids', 'u32,i64,u32,u32')}
      inquiry@d(buyer, id, item) :~ search(buyer, id, item), depots(d)
      offers(buyer, id, d, price) :- offerU(buyer, id, d, price)
      summary(buyer, id, count(d), min(price)) :- offers(buyer, id, d, price)
      closed(buyer, id, price) :- summary(buyer, id, n, price), wanted(n)
      offers(buyer, id, d, price) :+ offers(buyer, id, d, price), !closed(buyer, id, p)
      best@buyer(id, price) :~ closed(buyer, id, price)
    "#);`,
  'depot.rs': `
    let asks = ports.remove("receive_from$shop_fronts$0").unwrap().into_source();
    let port = ports.remove("send_to$shop_fronts$0").unwrap();
    let shops = port.keys.clone();
    let bids = port.into_sink();
    let index = cfg.index.unwrap();
    let margin = cfg.base_margin.unwrap() as u32 + 1;
    let mut steps = Vec::new();
    for i in 0..2 { steps.push(i * margin); }
    datalog!(r#"
      .input self \`repeat_iter([(index,),])\`
      .input shop \`repeat_iter(shops.clone()) -> map(|s| (s,))\`
      .input steps \`repeat_iter(steps.clone()) -> map(|s| (s,))\`
      .input tick \`source_stream(interval) -> map(|_| ())\`
      .async wish ${decode('asks', 'u32,i64,Rc<Vec<u8>>')}
      .async offer ${encode('bids')}
      .output trace \`for_each(|t| println!("{:?}", t))\`
      .output journal \`map(|j| format!("{:?}", j)) -> dest_sink(file)\`
      trace(d) :- tick(), self(d)
      journal(buyer, id, item) :- wish(buyer, id, item)
      noted(buyer, id) :+ wish(buyer, id, _)
      offer@s(buyer, id, d, max(step)) :~ noted(buyer, id), self(d), shop(s), steps(step)
    "#);`,
};

const draft = (): string => readFileSync('app/wiring.yaml', 'utf8');

async function completeDraft(): Promise<void> {
  const completed = draft().replace('baseMargin: FILL_IN', 'baseMargin: 4');
  writeFileSync('app/wiring.yaml', completed.replaceAll(': FILL_IN', ': same'));
  expect(await importAgain()).toMatchObject({ status: 0, err: '' });
}

test('the draft has what the Rust reveals, and marks the rest', async () => {
  expect((await importFiles(quotes)).status).toBe(2);
  expect(parse(draft())).toEqual({
    params: { depotCount: 3, shopFrontCount: 1, baseMargin: 'FILL_IN' },
    roles: {
      client: { external: true },
      depot: {
        file: 'depot.rs',
        size: 'depotCount',
        inputs: {
          self: 'me',
          shop: 'members shopFront',
          steps: 'i * (baseMargin + 1) for i < 2',
          tick: 'every 100',
        },
        outputs: { trace: 'drop', journal: 'durable' },
        stable: ['noted'],
      },
      shopFront: {
        file: 'shop_front.rs',
        size: 'shopFrontCount',
        inputs: { depots: 'members depot', wanted: 'depotCount' },
      },
    },
    channels: {
      search: {
        from: 'client',
        to: 'shopFront',
        receive: 'FILL_IN',
        columns: { buyer: 'client', id: 'int', item: 'string' },
        declare: 'key (buyer, id)',
      },
      offerU: { from: 'depot.offer', to: 'shopFront' },
      wish: { from: 'shopFront.inquiry', to: 'depot' },
      best: { from: 'shopFront', to: 'client', send: 'FILL_IN' },
    },
    workload: 'issue search(me, id, bytes(16)) to shopFront until best(_, _)\nclients 64\n',
  });
});

test('a draft is never overwritten, and a completed one gives a program that runs', async () => {
  await importFiles(quotes);
  const edited = `${draft()}# mine\n`;
  writeFileSync('app/wiring.yaml', edited);
  expect((await importAgain()).err).toContain('replace `FILL_IN` by a value');
  expect(draft()).toBe(edited);
  await completeDraft();
  expect((await run('sim', 'app.ir')).out).toContain('answered every command');
});

test('an imported program gets a certified plan that partitions it', soak, async () => {
  await importFiles(quotes);
  await completeDraft();
  const { out } = await run('app.ir', '--model', 'published', '--no-save', '--json');
  const { original, plan, certificate } = JSON.parse(out);
  expect(plan.predicted.throughput).toBeGreaterThan(2 * original.predicted.throughput);
  expect(certificate.verdict).toBe('certified');
});

test('the example of the documentation works as written', async () => {
  freshFolder();
  mkdirSync('views');
  let commands = 0;
  for (const block of codeBlocks('docs/reference/importing.md')) {
    const [language, argument] = block.info;
    if (argument?.startsWith('views/')) writeFileSync(argument, block.text);
    for (const { argv, lines } of language === 'console' ? shownCommands(block) : []) {
      const { status, out, err } = await run(...argv);
      expect(status, err).toBe(argument === 'exit=2' ? 2 : 0);
      expect(missingLines(lines, err + out), err + out).toEqual([]);
      commands += 1;
    }
  }
  expect(commands).toBe(3);
});
