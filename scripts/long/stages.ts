// The stages of .ci/long, in the order in which they run.

export interface Stage {
  readonly summary: string
  readonly command: readonly [program: string, ...words: string[]]
  readonly environment?: Readonly<Record<string, string>>
  /** Its failure is shown, and does not fail the run. */
  readonly isAdvisory?: boolean
}

const script = (...words: string[]): Stage['command'] => ['npm', 'run', '-s', ...words]
const lab = (...words: string[]): Stage['command'] => script('lab', '--', ...words)
/** A program that was not installed must not turn its tests off unnoticed. */
const strict = { TEST_STRICT: '1' } as const

export const stages: Readonly<Record<string, Stage>> = {
  programs: {
    summary: 'installs the third-party tools',
    command: script('install:servers', '--', '--build'),
    environment: strict,
  },
  dependencies: {
    summary: 'licences and known weaknesses of dependencies',
    command: lab('dependencies'),
  },
  'planted-bugs': {
    summary: 'the patch of each planted bug applies, and the test that finds it exists',
    command: lab('planted-bugs', '--check'),
  },
  tests: {
    summary: 'the checks and the whole suite, without a second try',
    command: script('test:full'),
    environment: strict,
  },
  lab: {
    summary: 'floods, benches, long simulations, crashes, job queues, projects of users and proofs',
    command: script('test:lab'),
    environment: strict,
  },
  proved: {
    summary: 'each requirement that is done has a test that passed in the stages tests and lab',
    command: ['node', 'scripts/check-requirements.ts', '--proved'],
  },
  installs: {
    summary: 'the package, installed from its tarball and from a git URL, on Node.js 24 and 26',
    command: lab('try-package'),
  },
  future: {
    summary: 'the tests in memory, with the clock two years ahead',
    command: ['faketime', '-m', '-f', '+2y', ...script('test:full', '--', '--memory')],
    environment: { FAKETIME_DONT_FAKE_MONOTONIC: '1', NO_FAKE_STAT: '1' },
  },
  coverage: {
    summary: 'what the tests in memory and the whole suite cover of all sources',
    command: lab('suite-coverage'),
  },
  mesh: {
    summary: '10,000 simulated members with bounded views, of which 1 % come and go each minute',
    command: lab('bounded-mesh'),
    environment: { NODE_OPTIONS: '--max-old-space-size=8000 --max-semi-space-size=128' },
  },
  jobs: {
    summary: '1,000 simulated queues with broken workers, crashes, deploys and an absent keeper',
    command: lab('sim', '--scenario', 'jobs', '--seeds', '1000'),
  },
  workflows: {
    summary: '300 simulated queues with steps, waits, children, a rate limit and a schedule',
    command: lab('sim', '--scenario', 'workflows', '--seeds', '300'),
  },
  fleet: {
    summary: '50 workers and 20 submitters at Redis and at NATS, and their commands',
    command: lab('fleet', '--jobs', '10000'),
  },
  links: {
    summary: 'every feature that carries data, over far, slow and failing links',
    command: lab('links'),
  },
  'language-model': {
    summary: 'federated adapters for distilgpt2, over the office link',
    command: lab('language-model'),
  },
  'split-model': {
    summary: 'PyTorch modules at other agents, and distilgpt2 split over three',
    command: lab('split-model'),
  },
  'mail-storm': {
    summary: 'mail and certificates under kills, full disks and wrong clocks',
    command: lab('storm', '--minutes', '2', '--mail-only'),
  },
  storm: {
    summary: 'the same with every feature, restores and upgrades',
    command: lab('storm', '--minutes', '5'),
  },
  speed: {
    summary: 'a round trip beside that of the first release',
    command: lab(
      'bench-guard',
      '--against',
      '1d63b58',
      '--only',
      '1 KiB round trip',
      '--rounds',
      '2',
    ),
    // Timings of a shared machine prove little. What a message costs in counts is a test.
    isAdvisory: true,
  },
}
