// The stages of .ci/long. Each test file belongs to one of them.

import { tools } from '../../lab/tools.ts'
import { isInLab, lab } from '../test/tiers.ts'

export type Stage = TestStage | CommandStage
export type Stages = Readonly<Record<string, Stage>>

interface StageBase {
  readonly summary: string
  /** The run that it belongs to. `--changed` chooses among those of the release run. */
  readonly run: 'release' | 'weekly'
}

export interface TestStage extends StageBase {
  /** A file belongs to the first stage that takes it. */
  takes(file: string, readsManual: boolean): boolean
}

export interface CommandStage extends StageBase {
  /** `{seed}` becomes a number that is new for each state of the inputs, and `{parts}` the parts that are due. */
  readonly command: readonly [program: string, ...words: string[]]
  readonly environment?: Readonly<Record<string, string>>
  /** The files from which its inputs are found. `code` is every file but the documentation. */
  readonly inputs: readonly string[] | 'code' | 'everything'
  /** Files that the command takes as parts of its work. Each part has inputs and a result of its own. */
  readonly parts?: RegExp
  /** The files that start it. They refer to all tools or scenarios, so their references do not count. */
  readonly launchers?: readonly string[]
  /** What its result depends on besides its inputs. */
  readonly dependsOn?: 'day' | 'machine'
  /** On two cores. */
  readonly minutes: number
  /** When it runs, if not beside the others. What measures time or counts per second runs alone. */
  readonly when?: 'first' | 'alone' | 'last'
  /** How many workers it counts as; 1 by default. */
  readonly weight?: number
  /** A stage or build that writes the same files, and goes first if the run has it. */
  readonly after?: string
  /** It gets the tarball of the build `package` as PACKED_PACKAGE. */
  readonly needsPackage?: boolean
  /** Why `--changed` leaves it out, whatever has changed. */
  readonly notForChanges?: string
  /** Its failure is shown, and does not fail the run. */
  readonly isAdvisory?: boolean
}

type Call = Pick<CommandStage, 'command' | 'inputs' | 'launchers'>

const script = (...words: string[]): Call['command'] => ['npm', 'run', '-s', ...words]
const tool = (name: string, ...words: string[]): Call => ({
  command: script('lab', '--', name, ...words),
  inputs: [tools.get(name)?.file ?? name],
  launchers: ['lab/main.ts'],
})
const simulation = (name: string, ...words: string[]): Call => ({
  ...tool('sim', '--scenario', name, ...words),
  inputs: [`lab/sim/${name}.ts`],
  launchers: ['lab/main.ts', 'lab/sim/main.ts', 'lab/sim/scenarios.ts'],
})

const release: Readonly<Record<string, Omit<TestStage, 'run'> | Omit<CommandStage, 'run'>>> = {
  programs: {
    summary: 'installs the third-party tools',
    command: script('install:servers', '--', '--build', '--pytorch', '--collector'),
    environment: { TEST_STRICT: '1' },
    inputs: 'everything',
    dependsOn: 'machine',
    minutes: 20,
    when: 'first',
  },
  checks: {
    summary: 'types, lint, layers, cycles, requirements, docs, exports, loads and version',
    command: script('check'),
    inputs: 'everything',
    // Both run the compiler.
    after: 'package',
    minutes: 1,
  },
  manual: {
    summary: 'the tests that read the manual, such as those of its samples',
    takes: (_file, readsManual) => readsManual,
  },
  tests: { summary: 'the other tests of the full tier', takes: (file) => !isInLab(file) },
  lab: {
    summary: 'floods, benches, long simulations, crashes, job queues, projects of users and proofs',
    takes: (file) => isInLab(file),
  },
  dependencies: {
    summary: 'licences of dependencies, and their known weaknesses if the registry lists those',
    ...tool('dependencies'),
    dependsOn: 'day',
    minutes: 0.3,
  },
  'planted-bugs': {
    summary: 'the patch of each planted bug applies, and the test that finds it exists',
    ...tool('planted-bugs', '--check'),
    inputs: 'code',
    minutes: 0.3,
  },
  installs: {
    summary: 'the package, installed from a git URL',
    ...tool('try-package'),
    inputs: 'code',
    notForChanges:
      'the tests of the package try the tarball, and the git URL builds it the same way',
    minutes: 4,
  },
  'jobs-sample': {
    summary: 'a fifth of the stage jobs, with new seeds',
    ...simulation('jobs', '--seeds', '200', '--from', '{seed}'),
    minutes: 2,
  },
  'workflows-sample': {
    summary: 'a fifth of the stage workflows, with new seeds',
    ...simulation('workflows', '--seeds', '60', '--from', '{seed}'),
    minutes: 2,
  },
  fleet: {
    summary: '50 workers and 20 submitters at Redis and at NATS, and their commands',
    ...tool('fleet', '--jobs', '10000'),
    minutes: 6,
    when: 'alone',
  },
  deploys: {
    summary: 'the reference application on two machines, through three deploys and a reboot',
    ...tool('deploys'),
    needsPackage: true,
    minutes: 4,
    weight: 2,
  },
  chat: {
    summary: 'the example of a chat in Chromium, through reloads, a sleep and kills of its server',
    ...tool('chat'),
    needsPackage: true,
    minutes: 2,
    when: 'alone',
  },
  containers: {
    summary: 'the container image is built, and the example of Compose runs from it',
    ...tool('containers'),
    inputs: 'code',
    notForChanges: 'it builds from all sources, and the tests of deploy/ check its files',
    minutes: 5,
  },
  services: {
    summary: 'an agent and a worker have the same effects under systemd as in a terminal',
    ...tool('services'),
    needsPackage: true,
    minutes: 2,
  },
  links: {
    summary: 'every feature that carries data, over far, slow and failing links',
    ...tool('links', '--files', '{parts}'),
    parts: /^[^/]+\/[^/]+\/test\/transfers\.ts$/,
    minutes: 8,
    when: 'alone',
  },
  'language-model': {
    summary: 'federated adapters for distilgpt2, over the office link',
    ...tool('language-model'),
    minutes: 4,
  },
  'split-model': {
    summary: 'PyTorch modules and language models at other agents, with a killed stage',
    ...tool('split-model'),
    // Both install PyTorch if it is missing.
    after: 'language-model',
    minutes: 4,
  },
  'example-privacy': {
    summary: 'MNIST with privacy for each example at three sites, beside Opacus and dp-accounting',
    ...tool('example-privacy'),
    after: 'split-model',
    minutes: 8,
    weight: 2,
  },
  'split-chat': {
    summary: 'SmolLM2 in three stages of the command, behind the chat API that the AI SDK calls',
    ...tool('split-chat'),
    after: 'split-model',
    minutes: 4,
    weight: 2,
  },
  'standing-sites': {
    summary: 'three sites join once, and run experiments across reboots within their budgets',
    ...tool('standing-sites'),
    minutes: 3,
  },
  consortium: {
    summary: 'three organisations with certificates train an adapter, serve it, and revoke a stage',
    ...tool('consortium'),
    after: 'split-chat',
    minutes: 8,
    weight: 2,
  },
  storm: {
    summary: 'every feature under kills, full disks, wrong clocks, restores and upgrades',
    ...tool('storm', '--minutes', '5'),
    minutes: 8,
    weight: 2,
    notForChanges:
      'it tries all features together, and even its shortest form takes six minutes of both cores',
  },
  proved: {
    summary: 'each requirement that is done has a test that has passed on these sources',
    command: ['node', 'scripts/check-requirements.ts', '--proved'],
    inputs: 'code',
    minutes: 0.2,
    when: 'last',
    notForChanges: 'it needs the results of all tests',
  },
}

const weekly: typeof release = {
  'core-coverage': {
    summary: 'what their own tests cover of the lowest packages',
    takes: (file) => lab.coverage?.includes(file) === true,
  },
  'network-coverage': {
    summary: 'what their own tests in memory cover of the modules of the network',
    ...tool('network-coverage'),
    inputs: 'code',
    minutes: 5,
    when: 'alone',
  },
  coverage: {
    summary: 'what the tests in memory and the whole suite cover of all sources',
    ...tool('suite-coverage'),
    inputs: 'code',
    minutes: 90,
    when: 'alone',
  },
  future: {
    summary: 'the tests in memory, with the clock two years ahead',
    command: ['faketime', '-m', '-f', '+2y', ...script('test:full', '--', '--memory')],
    environment: { FAKETIME_DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1' },
    inputs: 'code',
    minutes: 8,
    weight: 2,
  },
  mesh: {
    summary: '10,000 simulated members with bounded views, of which 1 % come and go each minute',
    ...tool('bounded-mesh'),
    environment: { NODE_OPTIONS: '--max-old-space-size=8000 --max-semi-space-size=128' },
    minutes: 15,
  },
  jobs: {
    summary: '1,000 simulated queues with broken workers, crashes, deploys and an absent keeper',
    ...simulation('jobs', '--seeds', '1000'),
    minutes: 6,
  },
  workflows: {
    summary: '300 simulated queues with steps, waits, children, a rate limit and a schedule',
    ...simulation('workflows', '--seeds', '300'),
    minutes: 5,
  },
  'mail-storm': {
    summary: 'the storm for agents that use only mail and certificates',
    ...tool('storm', '--minutes', '2', '--mail-only'),
    minutes: 3,
    weight: 2,
  },
  speed: {
    summary: 'a round trip beside that of the first release',
    ...tool('bench-guard', '--against', '1d63b58', '--only', '1 KiB round trip', '--rounds', '2'),
    minutes: 3,
    when: 'alone',
    // Timings of a shared machine prove little. What a message costs in counts is a test.
    isAdvisory: true,
  },
}

export const stages: Stages = Object.fromEntries(
  Object.entries({ release, weekly }).flatMap(([run, own]) =>
    Object.entries(own).map(([name, stage]) => [name, { ...stage, run } as Stage]),
  ),
)

/** Undefined for a stage of tests. */
export function commandOf(among: Stages, name: string): CommandStage | undefined {
  const stage = among[name]
  return stage !== undefined && 'command' in stage ? stage : undefined
}

/** It prepares the machine, which can change while the sources do not. So its result is never reused. */
export function isSetUp(among: Stages, name: string): boolean {
  return commandOf(among, name)?.dependsOn === 'machine'
}
