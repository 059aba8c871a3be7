/**
 * Follows docs/guides/deploy.md in a sandbox. The integration test and the benchmark share this.
 */

import { defined } from '../../../../src/base/assert.ts';
import { root } from '../../../support/files.ts';
import { codeBlocks } from '../../../support/markdown.ts';
import { Clients, type Load } from './clients.ts';
import { Sandbox, scriptsFolder } from './sandbox.ts';

/** The sandbox reaches no registry. These are the only changes to the commands of the guide. */
const substitutes: Readonly<Record<string, string>> = {
  // The rest of the build only writes type declarations.
  'npm ci && npm run build': `mkdir node_modules; ln -s ${root}/node_modules/* node_modules
    node scripts/finish-build.mjs`,
  'docker push $image': 'docker save $image | ctr --namespace k8s.io images import -',
};

/** Runs the guide's block that starts with ` ```sh NAME `, and returns its output. */
export function follow(sandbox: Sandbox, name: string): Promise<string> {
  const block = codeBlocks('docs/guides/deploy.md').find(({ info }) => info[1] === name);
  const lines = defined(block, `the guide has a block \`${name}\``).text.split('\n');
  const script = lines.map((line) => substitutes[line] ?? line).join('\n');
  return sandbox.run(`trap 'jobs -p | xargs -r kill' EXIT\n${script}`);
}

/** Starts a sandbox with a Docker engine. Its folder is a copy of the project, with `plan.json`. */
export function startWithPlan(): Promise<Sandbox> {
  return startSandbox((sandbox) => follow(sandbox, 'plan'));
}

/** Likewise, with the runbook's `store.ir` in place of a plan. */
export function startWithStore(): Promise<Sandbox> {
  const store = codeBlocks('docs/guides/run-a-service.md').find(
    ({ info }) => info[1] === 'store.ir',
  );
  const build = substitutes['npm ci && npm run build'];
  return startSandbox((sandbox) =>
    sandbox.run(`${build}\ncat >store.ir <<'END'\n${store?.text}END`),
  );
}

async function startSandbox(prepare: (sandbox: Sandbox) => Promise<unknown>): Promise<Sandbox> {
  const sandbox = await Sandbox.start();
  try {
    // Other tests rebuild `dist` at any time, so this one has its own.
    const sources = 'src rules cost-models protocols scripts package.json tsconfig.json LICENSE';
    await sandbox.run(`tar -cC ${root} ${sources} | tar -x
      bash ${scriptsFolder}/docker.sh node:20-bookworm-slim`);
    await prepare(sandbox);
    return sandbox;
  } catch (thrown) {
    await sandbox.stop();
    throw thrown;
  }
}

/** The Paxos store on the Kubernetes cluster of a sandbox. */
export class PaxosOnKubernetes {
  readonly #sandbox: Sandbox;

  constructor(sandbox: Sandbox) {
    this.#sandbox = sandbox;
  }

  /** Starts the cluster, and deploys the plan. */
  async deploy(): Promise<void> {
    await this.#sandbox.run(`bash ${scriptsFolder}/kubernetes.sh`);
    await follow(this.#sandbox, 'kubernetes');
  }

  kubectl(command: string): Promise<string> {
    return this.#sandbox.run(`kubectl --namespace paxos ${command}`);
  }

  /** Starts clients that reach the gateways through their Service. */
  clients(load: Load): Clients {
    const url = 'http://paxos-gateway.paxos.svc.cluster.local:8080';
    return new Clients(this.#sandbox, url, 'deploy/credentials/token', load);
  }

  /** Deletes pods, and waits until their successors and all other pods are ready. */
  async deletePods(...pods: readonly string[]): Promise<void> {
    const uids = "--output jsonpath='{..metadata.uid}'";
    const old = (await this.kubectl(`get pods ${pods.join(' ')} ${uids}`)).split(' ');
    // `kubectl delete` can wait forever if a successor takes the name at once.
    await this.kubectl(`delete pods ${pods.join(' ')} --wait=false`);
    await this.#sandbox.run(
      `while [[ $(kubectl --namespace paxos get pods ${uids}) =~ ${old.join('|')} ]]; do sleep 1; done`,
    );
    for (const pod of pods) await this.recovery(pod);
  }

  async recovery(pod: string): Promise<void> {
    await this.kubectl(`wait pod/${pod} --for create --timeout 5m`);
    await this.kubectl(`wait pod/${pod} --for condition=Ready --timeout 5m`);
    await this.kubectl('rollout status statefulsets --timeout 5m');
  }

  /** Kills a pod's process without warning, and waits until the kubelet has restarted it. */
  async crash(pod: string): Promise<void> {
    const status = '.status.containerStatuses[0]';
    const shown = await this.kubectl(
      `get pod ${pod} --output jsonpath='{${status}.containerID} {${status}.restartCount}'`,
    );
    const [id, restarts] = shown.replace('containerd://', '').split(' ');
    await this.#sandbox.run(`ctr --namespace k8s.io tasks kill --signal KILL ${id}`);
    const restarted = `jsonpath='{${status}.restartCount}'=${Number(restarts) + 1}`;
    await this.kubectl(`wait pod/${pod} --for ${restarted} --timeout 5m`);
    await this.recovery(pod);
  }

  /** The state of the pods and the ends of their logs, which explain a failure. */
  diagnosis(): Promise<string> {
    return this.#sandbox.run(`set +e; exec 2>&1
      kubectl --namespace paxos get pods
      kubectl --namespace paxos get events --field-selector type=Warning | tail -n 20
      kubectl --namespace paxos logs --selector app.kubernetes.io/name --prefix --tail 2; true`);
  }
}
