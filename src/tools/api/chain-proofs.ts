/**
 * The chain from the user's role to the text of a plan (docs/explanations/correctness.md#the-chain). Its
 * logs and templates are looked up in the records, and proved if they have none.
 */

import type { LogStatus } from '../../language/plan/document.ts';
import type { Log } from '../../language/replication/ports.ts';
import type { Checked } from '../../language/syntax/load.ts';
import { loadOpenTemplates } from '../../language/syntax/open-templates.ts';
import type { Instances } from '../../proof/certify/proof.ts';
import { claimsProof, logStatus, logsOf, recordId, recordOf } from '../../proof/certify/records.ts';
import { logProofs } from './invariant-proofs.ts';
import type { CheckedLink, ProofOptions, Proofs } from './proofs.ts';
import {
  isRecorded,
  proofSource,
  proveTemplates,
  type TemplateProof,
  templateProofs,
  uncoveredSettings,
} from './template-proofs.ts';
import { withTemplates } from './templates.ts';

/** One line of the chain, as listed in `prove --json`. */
export interface ChainLink {
  readonly name: string;
  /** `checked now` is a comparison of texts, which needs no solver. */
  readonly status:
    | 'proved now'
    | 'proved earlier'
    | 'checked now'
    | 'tested'
    | 'trusted'
    | 'not proved';
  readonly claim: string;
}

export interface ChainProofs {
  readonly chain: readonly ChainLink[];
  /** The results of the proofs that were run. */
  readonly proofs: readonly Proofs[];
}

export interface ChainSubject {
  readonly original: Checked;
  /** The program of the plan's directory, whose log is part of the chain too. */
  readonly directory: Checked | undefined;
  readonly instances: Instances | undefined;
  readonly steps: readonly CheckedLink[];
}

/** Proves one link after another, because each proof keeps all solver threads busy. */
export async function chainProofs(
  { original, directory, instances, steps }: ChainSubject,
  { signal, localRecords, redoesAll = false }: ProofOptions,
): Promise<ChainProofs> {
  const proofs: Proofs[] = [];
  const statusAfter = (result: Proofs): ChainLink['status'] => {
    proofs.push(result);
    return result.verdict === 'proved' ? 'proved now' : 'not proved';
  };
  const ofLog = async (checked: Checked, log: Log): Promise<ChainLink['status']> => {
    const isKnown = logStatus(log, localRecords).proof !== 'none';
    if (isKnown && !redoesAll) return 'proved earlier';
    if (!isKnown && !claimsProof(log)) return 'tested';
    return statusAfter(await logProofs(withTemplates(checked, ['contract']), log.name, signal));
  };
  const ofTemplate = async (proof: TemplateProof): Promise<ChainLink['status']> => {
    if (uncoveredSettings(proof, original.library).length > 0) return 'not proved';
    if (isRecorded(proof, localRecords) && !redoesAll) return 'proved earlier';
    const loaded = loadOpenTemplates(proofSource(proof));
    return loaded.kind === 'ok'
      ? statusAfter(await proveTemplates(loaded.value, signal))
      : 'not proved';
  };

  const chain: ChainLink[] = [];
  const seen = new Set<string>();
  for (const checked of directory === undefined ? [original] : [original, directory]) {
    for (const log of logsOf(checked).filter((each) => !seen.has(recordId(recordOf(each))))) {
      seen.add(recordId(recordOf(log)));
      const owner = checked === original ? '' : ', in the directory';
      const claim = `each slot has one value, and it was proposed${owner}`;
      chain.push({ name: `log ${log.name}`, status: await ofLog(checked, log), claim });
    }
  }
  if (instances !== undefined) chain.push(...linksOfSteps(instances, steps));
  for (const proof of proofsFor(instances)) {
    chain.push({ name: proof.name, status: await ofTemplate(proof), claim: proof.claim });
  }
  return { chain: [...chain, ...unprovedLinks(instances?.trusted ?? [])], proofs };
}

/** Names the links that a certificate needs, and for which no proof is recorded. It proves nothing. */
export function openLinks(
  original: Checked,
  logs: readonly LogStatus[],
  instances: Instances | undefined,
  localRecords?: readonly string[],
): readonly string[] {
  const isOpen = (log: Log) =>
    logs.some(({ name, proof }) => name === log.name && proof === 'none');
  const templates = proofsFor(instances).filter(
    (each) =>
      !isRecorded(each, localRecords) || uncoveredSettings(each, original.library).length > 0,
  );
  return [
    ...logsOf(original)
      .filter(claimsProof)
      .filter(isOpen)
      .map(({ name }) => `log ${name}`),
    ...templates.map(({ name }) => name),
  ];
}

function proofsFor(instances: Instances | undefined): readonly TemplateProof[] {
  return templateProofs.filter(({ template }) => instances?.templates.includes(template));
}

/** The links that the certificates of the steps establish, on the plan's own text. */
function linksOfSteps({ logs }: Instances, steps: readonly CheckedLink[]): readonly ChainLink[] {
  const design = steps.findLast(({ instances }) => instances !== undefined);
  const status = design?.status === 'certified' ? 'proved now' : 'not proved';
  const hasKeys = design?.checks.some(({ obligation }) => obligation.rule === 'partition');
  const links: readonly (ChainLink | false | undefined)[] = [
    {
      name: 'instances',
      status: 'checked now',
      claim: 'the text is your role inside the templates',
    },
    logs.length > 0 && {
      name: 'commands',
      status: 'checked now',
      claim: 'a request is decoded as it was sent',
    },
    hasKeys && { name: 'keys', status, claim: 'requests with different keys are independent' },
  ];
  return links.filter((each): each is ChainLink => Boolean(each));
}

function unprovedLinks(trusted: readonly string[]): readonly ChainLink[] {
  const layers: ChainLink = { name: 'other layers', status: 'tested', claim: trusted.join(', ') };
  return [
    ...(trusted.length > 0 ? [layers] : []),
    {
      name: 'liveness',
      status: 'tested',
      claim: 'by `verify` and `sim`, like the retention of slots',
    },
    {
      name: 'engine',
      status: 'tested',
      claim: 'the evaluator, the runtime and the controller of moves',
    },
    {
      name: 'checker',
      status: 'trusted',
      claim: 'the parser, the prover, Z3, and the arguments on paper',
    },
  ];
}
