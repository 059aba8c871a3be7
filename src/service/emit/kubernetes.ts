/**
 * Prints a deployment as Kubernetes manifests.
 *
 * Hosts that nodes share are one StatefulSet. Otherwise each partition of each role is one, whose
 * ordinals are the member numbers. Either way, the affinities keep pods with different ordinals apart.
 * With a placement, each pod is a StatefulSet instead, and selects its machine by a label.
 */

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type {
  Container,
  PodSpec,
  Service,
  WeightedPodAffinityTerm,
} from 'kubernetes-types/core/v1.d.ts';
import type { LabelSelector, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';
import type { NetworkPolicy, NetworkPolicySpec } from 'kubernetes-types/networking/v1.d.ts';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.d.ts';
import { at, defined } from '../../base/assert.ts';
import { credentialFiles } from '../wire/identity.ts';
import {
  adminScript,
  type Containers,
  controllerArguments,
  credentialsOf,
  type Deployment,
  type Files,
  type Group,
  gatewayArguments,
  machineLabel,
  nodeArguments,
  nodeEntryPoint,
  paths,
  peersFile,
  ports,
  printYaml,
  type Spread,
  USER_ID,
  volumesScript,
} from './deployment.ts';

export interface KubernetesOptions {
  /** Null leaves the choice to `kubectl`. */
  readonly namespace: string | null;
  /** The commands per second that CPU requests are sized for. */
  readonly rate: number;
  /** The size of each volume, as a quantity such as `1Gi`. */
  readonly storage: string;
}

type Settings = Containers & KubernetesOptions;

/** A StatefulSet's name, and the name of its base role or of the gateways. */
type Names = Pick<Group, 'name' | 'base' | 'machine'>;

/** What the controller needs to describe its hosts. `capacity` is in commands per second. */
export type ManagedSettings = KubernetesOptions &
  Pick<Deployment, 'name' | 'image' | 'functions' | 'waitsForPeers' | 'spread'> & {
    readonly capacity: number;
  };

export interface KubernetesObject {
  readonly kind?: string;
  readonly metadata?: ObjectMeta;
}

/** The API group and resource of each kind that a group consists of, in the order of their deletion. */
export const managedResources: Readonly<Record<string, readonly [string, string]>> = {
  StatefulSet: ['apps', 'statefulsets'],
  Service: ['', 'services'],
  PodDisruptionBudget: ['policy', 'poddisruptionbudgets'],
  NetworkPolicy: ['networking.k8s.io', 'networkpolicies'],
  Secret: ['', 'secrets'],
  PersistentVolumeClaim: ['', 'persistentvolumeclaims'],
  ConfigMap: ['', 'configmaps'],
};

export const labels = {
  partOf: 'app.kubernetes.io/part-of',
  deployment: 'app.kubernetes.io/name',
  base: 'compart/role',
  group: 'compart/group',
  /** Kubernetes sets this label. */
  member: 'apps.kubernetes.io/pod-index',
  /** Users set this label on pods that connect to nodes without the gateway. */
  client: 'compart/client-of',
} as const;

const nodePorts = { port: ports.node, endPort: ports.lastNode };

const httpPort = { name: 'http', containerPort: ports.gateway };
/** The Service needs a moment to stop sending new connections to a pod. */
const httpLifecycle = { preStop: { sleep: { seconds: 2 } } };

const ZONE = 'topology.kubernetes.io/zone';
const HOST = 'kubernetes.io/hostname';

/** The cost model covers neither the timers and probes of an idle process, nor HTTP. */
const idleMillicores = 25;
const gatewaySecondsPerCommand = 100e-6;

export function kubernetesFiles(deployment: Deployment, options: KubernetesOptions): Files {
  const settings = { ...deployment, ...options };
  const { groups, gateway, namespace } = settings;
  const manifests: Files = {
    'manifests/nodes.yaml': printYaml(...nodeObjects(settings)),
    ...(gateway === null ? {} : { 'manifests/gateway.yaml': printGateway(settings, gateway) }),
    'manifests/network-policies.yaml': printYaml(
      ...groups.map((group) => nodePolicy(settings, group)),
      ...(gateway === null ? [] : [gatewayPolicy(settings, gateway)]),
    ),
  };
  const selected = `--selector ${labels.deployment}=${settings.name}`;
  return {
    ...manifests,
    'kustomization.yaml': printYaml(kustomization(settings, Object.keys(manifests))),
    'maintenance.yaml': printYaml(...groups.map((group) => maintenanceSet(settings, group))),
    'app/peers.json': peersFile(deployment, ({ name, group }) => `${name}.${group.base}`),
    'volumes.sh': volumesScript(
      deployment,
      `kube() { kubectl ${namespace === null ? '' : `--namespace ${namespace} `}"$@"; }
running() { kube get statefulsets ${selected} --output name; }
attach() {
  kube wait pods ${selected} --for delete --timeout 10m >/dev/null
  trap 'kube delete --filename "$here/maintenance.yaml" --cascade=foreground >/dev/null' EXIT
  kube create --filename "$here/maintenance.yaml" >/dev/null
  kube rollout status statefulsets ${selected} --timeout 10m >/dev/null
}
inside() { kube exec --stdin "$1" -- "\${@:2}"; }`,
    ),
  };
}

/** A managed deployment starts with its controller, which adds the hosts. */
export function managedFiles(deployment: Deployment, options: KubernetesOptions): Files {
  const settings = {
    ...deployment,
    ...options,
    groups: [],
    gateway: null,
    partOf: deployment.name,
  };
  const name = `${settings.name}-controller`;
  const hosts = commonHostsName(settings.name);
  const manifests: Files = {
    'manifests/controller.yaml': printController(settings, name),
    'manifests/gateway.yaml': printYaml(gatewayService(settings, hosts)),
    'manifests/network-policies.yaml': printYaml({
      ...gatewayPolicy(settings, hosts),
      metadata: metadata(settings, `${settings.name}-gateway`),
    }),
  };
  const secrets = [
    {
      name: `${name}-authority`,
      files: ['credentials/ca.crt', 'credentials/ca.key', credentialsOf.token],
    },
    {
      name,
      files: Object.values(credentialFiles).map(
        (file) => `${credentialsOf.client('admin')}/${file}`,
      ),
    },
  ];
  const namespace = settings.namespace === null ? '' : `--namespace ${settings.namespace} `;
  return {
    ...manifests,
    'kustomization.yaml': printYaml(kustomization(settings, Object.keys(manifests), secrets)),
    'admin.sh': adminScript(`kubectl ${namespace}exec --stdin ${name}-0 --`, paths.shared),
  };
}

export function commonHostsName(deployment: string): string {
  return `${deployment}-host`;
}

/** Describes the hosts that all groups of a managed deployment may share. */
export function commonHosts(settings: ManagedSettings, count: number): Settings {
  const name = commonHostsName(settings.name);
  const names = Array.from({ length: count }, (_, number) => `host-${number}`);
  const group: Group = {
    name,
    base: name,
    hosts: names.map((host) => ({ name: host, nodes: [host] })),
    secondsPerCommand: 1 / settings.capacity + gatewaySecondsPerCommand / count,
    linked: [name],
    isClientFacing: true,
    servesHttp: true,
  };
  const unused = { placement: [], gateway: null, gatewayIdentities: [], isCompiled: false };
  return { ...settings, ...unused, groups: [group], partOf: settings.name };
}

/** Returns the objects of some hosts of a managed deployment, except their Secrets. */
export function groupObjects(settings: Settings): readonly KubernetesObject[] {
  return [...settings.groups.map((group) => nodePolicy(settings, group)), ...nodeObjects(settings)];
}

/** The ConfigMap with the peers file of a managed deployment, for clients in other pods. */
export function sharedMapName(deployment: string): string {
  return `${deployment}-shared`;
}

function nodeObjects(settings: Settings): readonly KubernetesObject[] {
  const bases = [...new Set(settings.groups.map(({ base }) => base))];
  return [
    ...bases.flatMap((base) => [headlessService(settings, base), budget(settings, base)]),
    ...settings.groups.map((group) => nodeSet(settings, group)),
  ];
}

/** The controller listens on no port. It may change the objects of its own namespace only. */
function printController(settings: Settings, name: string): string {
  const secret = (secretName: string) => ({ secret: { secretName, defaultMode: 0o440 } });
  const volumes = [
    { name: 'credentials', ...secret(name) },
    { name: 'authority', ...secret(`${name}-authority`) },
    { name: 'shared', emptyDir: {} },
  ] as const;
  const pod = {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    volumes: [...volumes],
  };
  const set = statefulSet(settings, { name, base: name }, 1, pod, {
    name: 'controller',
    args: controllerArguments(paths.shared),
    // Commands in this pod need the peers file.
    startupProbe: {
      exec: { command: ['ls', `${paths.shared}/peers.json`] },
      periodSeconds: 2,
      timeoutSeconds: 5,
      failureThreshold: 300,
    },
    env: [{ name: 'NODE_EXTRA_CA_CERTS', value: `${paths.account}/ca.crt` }],
    volumeMounts: [
      ...volumes.map((each) => ({ name: each.name, mountPath: paths[each.name] })),
      { name: 'authority', mountPath: paths.token, subPath: 'token', readOnly: true },
    ],
    ...requests(0, 0),
  });
  const verbs = ['get', 'list', 'create', 'patch', 'deletecollection'];
  const rules = Object.values(managedResources).map(([group, resource]) => ({
    apiGroups: [group],
    resources: [resource],
    verbs,
  }));
  const apiGroup = 'rbac.authorization.k8s.io';
  const common = { apiVersion: `${apiGroup}/v1`, metadata: metadata(settings, name) };
  const binding = {
    roleRef: { apiGroup, kind: 'Role', name },
    subjects: [{ kind: 'ServiceAccount', name }],
  };
  return printYaml(
    { ...common, apiVersion: 'v1', kind: 'ServiceAccount' },
    { ...common, kind: 'Role', rules },
    { ...common, kind: 'RoleBinding', ...binding },
    set,
  );
}

/** Returns the CPU request of a process, in thousandths of a core. */
function millicores(secondsPerCommand: number, rate: number): number {
  return idleMillicores + Math.round(secondsPerCommand * rate * 1000);
}

/**
 * Kustomize reads the secrets when the folder is applied, so that no manifest holds one. It names
 * them after their contents, so that new credentials roll the pods.
 */
function kustomization(
  settings: Settings,
  resources: string[],
  secrets: readonly object[] = [],
): object {
  const { groups, gateway, gatewayIdentities, namespace } = settings;
  const secret = (name: string, folders: readonly string[], ...more: readonly string[]) => ({
    name,
    files: [
      ...folders.flatMap((folder, member) =>
        Object.values(credentialFiles).map((file) => `${member}.${file}=${folder}/${file}`),
      ),
      ...more,
    ],
  });
  const clients = gatewayIdentities.map(credentialsOf.client);
  return {
    apiVersion: 'kustomize.config.k8s.io/v1beta1',
    kind: 'Kustomization',
    ...(namespace === null ? {} : { namespace }),
    resources,
    secretGenerator: [
      ...secrets,
      ...groups.map(({ name, hosts }) =>
        secret(
          name,
          hosts.map((host) => credentialsOf.node(host.name)),
        ),
      ),
      ...(gateway === null ? [] : [secret(gateway, clients, `token=${credentialsOf.token}`)]),
    ],
  };
}

function metadata(settings: Settings, name: string): ObjectMeta {
  const { namespace } = settings;
  return {
    name,
    ...(namespace === null ? {} : { namespace }),
    labels: { [labels.deployment]: settings.name },
  };
}

function ofBase(settings: Settings, base: string): Record<string, string> {
  return { [labels.deployment]: settings.name, [labels.base]: base };
}

function ofGroups(settings: Settings, names: readonly string[]): LabelSelector {
  return {
    matchLabels: { [labels.deployment]: settings.name },
    matchExpressions: [{ key: labels.group, operator: 'In', values: [...names] }],
  };
}

function headlessService(settings: Settings, base: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadata(settings, base),
    spec: {
      clusterIP: 'None',
      // A node becomes ready only after it has reached its peers.
      publishNotReadyAddresses: true,
      selector: ofBase(settings, base),
      ports: [
        { name: 'node', port: ports.node },
        { name: 'metrics', port: ports.metrics },
      ],
    },
  };
}

/**
 * A member is down when any of its pods is, so one budget covers all pods of a base role. Allowing
 * a single pod takes down a single member, and leaves any further tolerance for real failures.
 */
function budget(settings: Settings, base: string): PodDisruptionBudget {
  return {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadata(settings, base),
    spec: { maxUnavailable: 1, selector: { matchLabels: ofBase(settings, base) } },
  };
}

/** Returns a StatefulSet whose pods meet the Pod Security level `restricted`. */
function statefulSet(
  settings: Settings,
  { name, base, machine }: Names,
  replicas: number,
  pod: Omit<PodSpec, 'containers'>,
  container: Container,
): StatefulSet {
  const matchLabels = { ...ofBase(settings, base), [labels.group]: name };
  const onMachine = machine === undefined ? null : { [machineLabel(settings)]: `${machine}` };
  const { partOf } = settings;
  // The common hosts and the controller are clients of all groups.
  const membership = partOf && {
    [partOf === settings.name ? labels.client : labels.partOf]: partOf,
  };
  const secured: Container = {
    ...container,
    image: settings.image,
    imagePullPolicy: 'IfNotPresent',
    securityContext: {
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      readOnlyRootFilesystem: true,
    },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadata(settings, name),
    spec: {
      serviceName: base,
      replicas,
      // No node becomes ready alone.
      podManagementPolicy: 'Parallel',
      selector: { matchLabels },
      template: {
        metadata: { labels: { ...matchLabels, ...onMachine, ...membership } },
        spec: {
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          securityContext: {
            runAsNonRoot: true,
            runAsUser: USER_ID,
            runAsGroup: USER_ID,
            fsGroup: USER_ID,
            fsGroupChangePolicy: 'OnRootMismatch',
            seccompProfile: { type: 'RuntimeDefault' },
          },
          ...(onMachine ? { nodeSelector: onMachine } : placement(settings, { name, base })),
          ...pod,
          containers: [secured],
        },
      },
    },
  };
}

/**
 * Keeps different members in different zones and on different hosts, and the pods of one member in
 * one zone. These are preferences, so that a small cluster still runs the plan.
 */
function placement(settings: Settings, { name, base }: Names): Partial<PodSpec> {
  if (settings.spread !== undefined)
    return requiredPlacement(settings, { name, base }, settings.spread);
  const labelSelector = { matchLabels: ofBase(settings, base) };
  const apart = (topologyKey: string): WeightedPodAffinityTerm => ({
    weight: 100,
    podAffinityTerm: { topologyKey, labelSelector, mismatchLabelKeys: [labels.member] },
  });
  const together: WeightedPodAffinityTerm = {
    weight: 100,
    podAffinityTerm: { topologyKey: ZONE, labelSelector, matchLabelKeys: [labels.member] },
  };
  // The plan predicts its throughput for one machine per node.
  const all = { matchLabels: { [labels.deployment]: settings.name } };
  const alone = { weight: 10, podAffinityTerm: { topologyKey: HOST, labelSelector: all } };
  return {
    topologySpreadConstraints: [
      {
        topologyKey: ZONE,
        maxSkew: 1,
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: ofGroups(settings, [name]),
      },
    ],
    affinity: {
      podAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [together] },
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [apart(ZONE), apart(HOST), alone],
      },
    },
  };
}

/**
 * Spreads the first pod of each member, and puts its other pods beside that one. Constraints on all pods
 * could leave no host for the last member, because the scheduler never revises a choice.
 */
function requiredPlacement(
  settings: Settings,
  { name, base }: Names,
  spread: Spread,
): Partial<PodSpec> {
  const first = defined(
    settings.groups.find((each) => each.base === base),
    'a base role has nodes',
  );
  const labelSelector = ofGroups(settings, [first.name]);
  if (name !== first.name) {
    const beside = { topologyKey: HOST, labelSelector, matchLabelKeys: [labels.member] };
    return {
      affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [beside] } },
    };
  }
  const domains = Object.entries({ [HOST]: spread.machines, [ZONE]: spread.zones });
  const topologySpreadConstraints = domains
    .filter(([, count]) => count > 1)
    .map(([topologyKey, count]) => ({
      topologyKey,
      labelSelector,
      maxSkew: 1,
      minDomains: count,
      nodeTaintsPolicy: 'Honor',
      whenUnsatisfiable: 'DoNotSchedule',
    }));
  return { topologySpreadConstraints };
}

/** There is no CPU limit, because a throttled process makes its whole member pause. */
function requests(secondsPerCommand: number, rate: number): Pick<Container, 'resources'> {
  const cpu = `${millicores(secondsPerCommand, rate)}m`;
  return { resources: { requests: { cpu, memory: '192Mi' } } };
}

/** The parts of a pod that runs `optimize`, and that sees only its own files of the secret. */
function serving(secretName: string, port: string, readyPath = '/readyz') {
  const get = (path: string) => ({ httpGet: { path, port }, timeoutSeconds: 3 });
  const pod = {
    terminationGracePeriodSeconds: 15,
    volumes: [{ name: 'credentials', secret: { secretName, defaultMode: 0o440 } }],
  } satisfies Partial<PodSpec>;
  const container = {
    env: [
      {
        name: 'MEMBER',
        valueFrom: { fieldRef: { fieldPath: `metadata.labels['${labels.member}']` } },
      },
    ],
    volumeMounts: Object.values(credentialFiles).map((file) => ({
      name: 'credentials',
      mountPath: `${paths.credentials}/${file}`,
      subPathExpr: `$(MEMBER).${file}`,
      readOnly: true,
    })),
    // Recovery from a long log may take minutes.
    startupProbe: { ...get('/healthz'), periodSeconds: 1, failureThreshold: 600 },
    livenessProbe: { ...get('/healthz'), periodSeconds: 10, failureThreshold: 6 },
    // Five successes leave time for a state transfer to begin, during which a node is not ready.
    // They also keep the StatefulSets of a base role in step during a rolling update.
    readinessProbe: { ...get(readyPath), periodSeconds: 1, successThreshold: 5 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
  } satisfies Partial<Container>;
  return { pod, container };
}

/** Returns the StatefulSet of a group, with a volume for each pod. */
function withVolumes(
  settings: Settings,
  group: Group,
  pod: Omit<PodSpec, 'containers'>,
  container: Container,
): StatefulSet {
  const set = statefulSet(settings, group, group.hosts.length, pod, {
    ...container,
    ...requests(group.secondsPerCommand, settings.rate),
    volumeMounts: [{ name: 'data', mountPath: paths.volume }, ...(container.volumeMounts ?? [])],
  });
  const resources = { requests: { storage: settings.storage } };
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ['ReadWriteOnce'], resources } };
  return { ...set, spec: { ...defined(set.spec, 'it has a spec'), volumeClaimTemplates: [claim] } };
}

function nodeSet(settings: Settings, group: Group): StatefulSet {
  const { pod, container } = serving(group.name, 'metrics');
  const command = nodeEntryPoint(settings);
  const set = withVolumes(settings, group, pod, {
    name: 'node',
    ...(command === undefined ? {} : { command }),
    args: nodeArguments(settings, at(group.hosts, 0).name.replace(/(?<=:|^host-)0/, '$(MEMBER)')),
    ports: [
      { name: 'node', containerPort: ports.node },
      { name: 'metrics', containerPort: ports.metrics },
      ...(group.servesHttp ? [httpPort] : []),
    ],
    ...container,
    ...(group.servesHttp && { lifecycle: httpLifecycle }),
  });
  if (group.machine === undefined) return set;
  // Each pod is a StatefulSet, so a rolling update would restart all members at once.
  const updateStrategy = { type: 'OnDelete' };
  return { ...set, spec: { ...defined(set.spec, 'it has a spec'), updateStrategy } };
}

/** Idle pods that claim the same volumes in the same zones as the nodes, for `volumes.sh`. */
function maintenanceSet(settings: Settings, group: Group): StatefulSet {
  const container = { name: 'idle', command: ['sleep', 'infinity'] };
  return withVolumes(settings, group, { terminationGracePeriodSeconds: 1 }, container);
}

/** The gateways are a StatefulSet, because two of them must never share a range of client ids. */
function printGateway(settings: Settings, name: string): string {
  const replicas = settings.gatewayIdentities.length;
  // An unready pod gets no call, and only a call can show that an absent node is not needed.
  const { pod, container } = serving(name, 'http', '/readyz?exclude=nodes');
  const token = { name: 'credentials', mountPath: paths.token, subPath: 'token', readOnly: true };
  const set = statefulSet(settings, { name, base: name }, replicas, pod, {
    name: 'gateway',
    args: gatewayArguments(settings),
    ports: [httpPort],
    ...container,
    ...requests(gatewaySecondsPerCommand, settings.rate / replicas),
    volumeMounts: [...container.volumeMounts, token],
    lifecycle: httpLifecycle,
  });
  return printYaml(gatewayService(settings, name), budget(settings, name), set);
}

/** `base` names the pods that serve HTTP. */
function gatewayService(settings: Settings, base: string): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadata(settings, `${settings.name}-gateway`),
    spec: { selector: ofBase(settings, base), ports: [{ name: 'http', port: ports.gateway }] },
  };
}

/** Allows a group the `ingress` and `egress`, and connections to DNS and to the groups `linked`. */
function policy(
  settings: Settings,
  name: string,
  ingress: NonNullable<NetworkPolicySpec['ingress']>,
  linked: readonly string[],
  egress: NonNullable<NetworkPolicySpec['egress']> = [],
): NetworkPolicy {
  const dns = { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })) };
  const nodes = {
    to: [{ podSelector: ofGroups(settings, linked) }],
    ports: [nodePorts],
  };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: metadata(settings, name),
    spec: {
      podSelector: ofGroups(settings, [name]),
      policyTypes: ['Ingress', 'Egress'],
      ingress,
      egress: [...(linked.length === 0 ? [] : [nodes]), dns, ...egress],
    },
  };
}

function nodePolicy(settings: Settings, { name, linked, isClientFacing }: Group): NetworkPolicy {
  const { groups, gateway } = settings;
  const dialers = groups.filter((each) => each.linked.includes(name)).map((each) => each.name);
  if (isClientFacing && gateway !== null) dialers.push(gateway);
  const selectors: LabelSelector[] = [];
  if (dialers.length > 0) selectors.push(ofGroups(settings, dialers));
  const clients = { matchLabels: { [labels.client]: settings.partOf ?? settings.name } };
  if (isClientFacing) selectors.push(clients);
  const from = selectors.map((podSelector) => ({ podSelector }));
  const metrics = { from: [{ namespaceSelector: {} }], ports: [{ port: ports.metrics }] };
  // A rule without sources would allow everyone.
  const nodes = from.length === 0 ? [] : [{ from, ports: [nodePorts] }];
  const control = { from: [{ podSelector: clients }], ports: [{ port: ports.control }] };
  return policy(settings, name, [...nodes, metrics, ...(settings.partOf ? [control] : [])], linked);
}

/** Anyone may connect to a gateway, which demands the token. */
function gatewayPolicy(settings: Settings, name: string): NetworkPolicy {
  const linked = settings.groups.filter((each) => each.isClientFacing).map((each) => each.name);
  const podSelector = ofGroups(
    settings,
    settings.groups.map((each) => each.name),
  );
  const readiness = { to: [{ podSelector }], ports: [{ port: ports.metrics }] };
  const allGroups = {
    to: [{ podSelector: { matchLabels: { [labels.partOf]: settings.name } } }],
    ports: [nodePorts],
  };
  return policy(settings, name, [{ ports: [{ port: ports.gateway }] }], linked, [
    settings.partOf ? allGroups : readiness,
  ]);
}
