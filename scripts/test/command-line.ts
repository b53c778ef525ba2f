// The command line of the runner.

import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { type Plan, planTests, type Tier, UsageError } from './plan.ts'

export interface Run {
  readonly tier: Tier
  readonly words: readonly string[]
  readonly plan: Plan
  readonly workers: number
  readonly seed: string
  readonly rounds: number
  /** It has all tests of its tier. */
  readonly isWhole: boolean
  readonly hasChecks: boolean
  readonly isStrict: boolean
  readonly mayRetry: boolean
  readonly recordsTimes: boolean
}

const usage = `npm test [-- WORD|FILE …]            the checks and the quick tests, or the tests of a package or feature
npm run test:gate [-- WORD …]        the lint of the package, and the tests that .ci/run adds to npm test
npm run test:full [-- WORD …]        the checks and the whole suite
npm run test:lab [-- WORD …]         floods, benches, simulations, crashes, queues, proofs, coverage
  --memory       only the tests in memory
  --repeat N     runs the tests N times, and fails if one round does
  --retry        an end-to-end file that fails runs once more, alone, and is listed as flaky if it passes then
  --strict       a skip fails unless scripts/test/skips.ts lists it; TEST_STRICT=1 does the same
  --seed N       another seed for the property tests
  --workers N    how many processes run at once
  --record       renews scripts/test/times.json`

const flag = { type: 'boolean', default: false } as const
const options = {
  gate: flag,
  full: flag,
  lab: flag,
  checks: flag,
  memory: flag,
  retry: flag,
  record: flag,
  help: flag,
  strict: { type: 'boolean', default: process.env.TEST_STRICT === '1' },
  seed: { type: 'string', default: '1' },
  repeat: { type: 'string', default: '1' },
  workers: { type: 'string' },
} as const

/** Ends the process after `--help`, and with 2 after a mistake. */
export function readCommandLine(): Run {
  try {
    return read()
  } catch (error) {
    if (error instanceof UsageError) exit(error.message, 2)
    if (String(Reflect.get(Object(error), 'code')).startsWith('ERR_PARSE_ARGS'))
      exit(`${(error as Error).message.split('. ')[0]}\n${usage}`, 2)
    throw error
  }
}

function read(): Run {
  const { values, positionals: words } = parseArgs({ options, allowPositionals: true })
  if (values.help) exit(usage, 0)
  for (const name of ['seed', 'repeat', 'workers'] as const)
    if (!/^[1-9]\d{0,8}$/.test(values[name] ?? '1'))
      throw new UsageError(`--${name} takes a whole number from 1`)
  const tier: Tier = (['lab', 'gate', 'full'] as const).find((name) => values[name]) ?? 'quick'
  const isNarrowed = words.length > 0 || values.memory
  if (values.checks && (isNarrowed || tier !== 'quick'))
    throw new UsageError('npm run check takes no words: it runs all checks')
  const rounds = Number(values.repeat)
  if (values.retry && rounds > 1)
    throw new UsageError('--repeat looks for the rare failures that --retry excuses: give one')
  if (values.record && rounds > 1) throw new UsageError('--record takes the times of one round')
  // Outside the quick tier many tests wait for programs or timers, which leaves room for one more.
  const isWaiting = tier !== 'quick' && !values.memory
  const workers = Number(values.workers ?? availableParallelism() + (isWaiting ? 1 : 0))
  const plan: Plan = values.checks
    ? { batches: [], leftOut: [] }
    : planTests(tier, { words, workers, isMemoryOnly: values.memory })
  return {
    tier,
    words,
    plan,
    workers,
    rounds,
    seed: values.seed,
    isWhole: !isNarrowed && !values.checks,
    hasChecks: !isNarrowed && (tier === 'quick' || tier === 'full'),
    isStrict: values.strict,
    mayRetry: values.retry,
    recordsTimes: values.record,
  }
}

function exit(message: string, code: number): never {
  ;(code === 0 ? console.log : console.error)(message)
  process.exit(code)
}
