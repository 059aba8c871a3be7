/** The commands that operate a service, and those that manifests and editors start. */

import { EXIT } from '../exit-status.ts';
import { type CommandSpec, type FlagGroup, loading, planning, planOrProgram } from './command.ts';
import { runtimeFlags } from './main-job.ts';

const localFolder = { name: 'folder', detail: '(as in `run`)' } as const;

const access: FlagGroup = {
  title: 'Finding a deployment',
  flags: [
    localFolder,
    { name: 'peers', detail: 'of any other deployment' },
    { name: 'credentials', detail: "(the administrator's; default: those in --folder)" },
  ],
};

export const serviceCommands: readonly CommandSpec[] = [
  {
    name: 'status',
    summary: 'show the groups and the load of a running deployment',
    description: `Shows groups, leaders, buckets, lag, load and the move in progress. The exit
      status is 1 if a member is down or a change is stuck.`,
    everyday: [localFolder, 'json'],
    groups: [access],
    examples: ['optimize status --folder data'],
    load: async () => (await import('../commands/manage/status.ts')).statusCommand,
  },
  {
    name: 'apply',
    summary: 'take a running deployment to another plan',
    description: `Prints what will change, and then changes a running deployment. It also replaces
      each group that has lost a member. The deployment does the work, so this command may be
      interrupted at any time.`,
    arguments: planOrProgram,
    everyday: [localFolder, 'dry-run', 'tolerate', 'log', 'groups'],
    advanced: [
      'replace',
      { name: 'mapping', detail: '(append @VERSION to choose among several running versions)' },
    ],
    groups: [access, loading, planning],
    examples: [
      'optimize apply next.json --folder data --dry-run',
      'optimize apply store.ir --tolerate 2 --log raft --folder data',
    ],
    load: async () => (await import('../commands/manage/apply.ts')).applyCommand,
  },
  {
    name: 'backup',
    summary: 'save the data of a running deployment',
    description: `Writes a backup with checksums while the service runs. It has every write that was
      answered before the command began. All facts of a key are from one moment. Other keys may be
      from another.`,
    everyday: [
      localFolder,
      { name: 'out', detail: 'the backup, or - for stdout', isRequired: true },
    ],
    advanced: ['functions'],
    groups: [access],
    examples: ['optimize backup --folder data --out monday.backup'],
    load: async () => (await import('../commands/manage/backup.ts')).backupCommand,
  },
  {
    name: 'restore',
    summary: 'replace the data of a running deployment by a backup',
    description: `Checks a backup, loads it into new groups, and switches to them. The present data
      is then deleted. The deployment may run any plan of the program, and its groups need no
      quorum.`,
    arguments: { '<file>': 'a backup, or - for stdin' },
    everyday: [localFolder, 'dry-run'],
    advanced: ['mapping', 'functions'],
    groups: [access],
    examples: ['optimize restore monday.backup --folder data'],
    load: async () => (await import('../commands/manage/backup.ts')).restoreCommand,
  },
  {
    name: 'migrate',
    summary: 'carry the data of a stopped deployment to another plan',
    description: `Carries the durable state of a stopped deployment to another plan of the same
      program. It never changes the source. If it is interrupted, run it again. A plan with
      buckets is changed by \`apply\` instead.`,
    arguments: planOrProgram,
    everyday: [
      { name: 'from', detail: '(the folder of all nodes)', isRequired: true },
      { name: 'to', isRequired: true },
    ],
    advanced: ['client-ids', 'functions', 'json'],
    groups: [loading],
    examples: ['optimize migrate --from old --to new plan.json'],
    load: async () => (await import('../commands/migrate.ts')).migrateCommand,
  },
];

export const accessCommands: readonly CommandSpec[] = [
  {
    name: 'credentials',
    summary: 'make the keys and certificates of a deployment',
    description: `Creates a certificate authority, and issues a certificate for each node, for an
      application and for two gateways. If the folder has an authority, it issues the certificates
      again with that one.`,
    arguments: planOrProgram,
    everyday: [
      { name: 'out', detail: 'the credentials', default: 'credentials' },
      'identity',
      'days',
    ],
    advanced: ['client-ids'],
    groups: [loading],
    examples: [
      'optimize credentials plan.json',
      'optimize credentials plan.json --identity billing=0-99 --identity shop=100-999',
    ],
    load: async () => (await import('../commands/node/credentials.ts')).credentialsCommand,
  },
  {
    name: 'token',
    summary: 'print the bearer token of a caller',
    description: `Derives a token from the gateways' own. A program sees the name as the caller of
      each request with that token.`,
    arguments: { '<name>': 'the name of the caller' },
    everyday: ['token-file'],
    examples: ['optimize token ann'],
    load: async () => (await import('../commands/gateway/command.ts')).tokenCommand,
  },
  {
    name: 'revoke',
    summary: 'revoke a certificate or a token, without a restart',
    description: "Makes all nodes refuse a certificate, or all gateways refuse a caller's token.",
    arguments: { '[certificate]': 'a tls.crt, its folder, or - for stdin' },
    everyday: [localFolder, 'caller'],
    groups: [access],
    examples: [
      'optimize revoke data/credentials/clients/client --folder data',
      'optimize revoke --caller ann --folder data',
    ],
    load: async () => (await import('../commands/manage/revoke.ts')).revokeCommand,
  },
];

export const processCommands: readonly CommandSpec[] = [
  {
    name: 'node',
    summary: 'run one process of a fixed deployment',
    description: `Runs one node of a plan or a program until SIGTERM, with no supervisor. If nodes
      share hosts, the name host-N runs all those of one. Nodes may start in any order, on any machines.`,
    arguments: planOrProgram,
    everyday: [
      { name: 'name', isRequired: true },
      { name: 'peers', isRequired: true },
      { name: 'folder', isRequired: true },
      { name: 'credentials', detail: '(default: credentials, beside the peers file)' },
    ],
    advanced: [
      { name: 'listen', detail: '(default: from the peers file)' },
      { name: 'metrics', detail: '(default: from the peers file)' },
      'revoked',
      'wait-for-peers',
      ...runtimeFlags,
      'functions',
    ],
    groups: [loading],
    examples: ['optimize node plan.json --name acceptor:0 --peers peers.json --folder data'],
    load: async () => (await import('../commands/node/command.ts')).nodeCommand,
  },
  {
    name: 'host',
    summary: 'run one process of a managed deployment',
    description: `Runs the nodes and the gateway that a controller assigns to it, until SIGTERM. It
      keeps them in its folder, and starts them again without the controller.`,
    everyday: [
      { name: 'folder', isRequired: true },
      { name: 'credentials', detail: '(for the controller)', isRequired: true },
      { name: 'listen', detail: '(for the controller; nodes use the same host)', isRequired: true },
      { name: 'metrics', isRequired: true },
    ],
    advanced: [
      'wait-for-peers',
      ...runtimeFlags.filter((flag) => flag !== 'insecure'),
      'functions',
    ],
    examples: ['optimize host --folder data --credentials tls --listen a:6999 --metrics a:9000'],
    load: async () => (await import('../commands/node/host.ts')).hostCommand,
  },
  {
    name: 'gateway',
    summary: 'serve a deployment over HTTP and JSON',
    description: `Serves POST /v1/CHANNEL for each request of a running deployment, and
      /openapi.json, /metrics, /healthz and /readyz.`,
    arguments: { '<plan>': 'the plan or program that the nodes run' },
    everyday: [
      { name: 'peers', isRequired: true },
      { name: 'credentials', detail: '(a client identity that no other process uses)' },
      { name: 'listen', default: '127.0.0.1:8080' },
      'token-file',
      'tls',
    ],
    advanced: ['timeout', 'insecure', 'functions'],
    groups: [loading],
    examples: ['optimize gateway plan.json --peers peers.json --credentials clients/gateway-0'],
    load: async () => (await import('../commands/gateway/command.ts')).gatewayCommand,
  },
  {
    name: 'controller',
    summary: 'manage a deployment in containers',
    description: `Starts and stops groups, in the container that \`emit --format kubernetes\` or
      \`compose\` describes.`,
    everyday: [
      { name: 'folder', isRequired: true },
      { name: 'credentials', detail: '(those of the authority)', isRequired: true },
      'token-file',
    ],
    examples: ['optimize controller --folder data --credentials credentials'],
    load: async () => (await import('../commands/manage/controller.ts')).controllerCommand,
  },
  {
    name: 'lsp',
    summary: 'run the language server for editors',
    description: 'Serves the Language Server Protocol on stdin and stdout.',
    // The protocol library reads `--clientProcessId` itself.
    everyday: ['stdio', 'clientProcessId'],
    examples: ['optimize lsp'],
    load: async () => {
      const { serve } = await import('../../lsp/server.ts');
      return async () => {
        serve(process.stdin, process.stdout);
        return EXIT.yes;
      };
    },
  },
];
