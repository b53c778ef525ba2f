// Checks the specifications of protocols in lab/specs/, with all checkers that this machine has:
//
//   npm run lab -- specs                    everything, in a few minutes
//   npm run lab -- specs --only handshake   one of them
//
// Each has a variant with a mistake. The run fails if a checker does not find it.

import { parseArgs } from 'node:util'
import { checkPromela, spinIsMissing } from './promela.ts'
import { type Exploration, type Spec, specs } from './specs.ts'
import { checkTla, tlcIsMissing } from './tla.ts'

const { values } = parseArgs({ options: { only: { type: 'string', multiple: true } } })
const chosen = specs.filter(({ name }) => values.only?.includes(name) ?? true)
if (chosen.length === 0) {
  console.error(`specs: there are ${specs.map(({ name }) => name).join(', ')}`)
  process.exit(2)
}

const counts = { passed: 0, failed: 0, skipped: 0 }
const noSpin = spinIsMissing()
if (noSpin !== false) console.log(`specs: ${noSpin}, so the models in Promela are skipped`)
const noTlc = tlcIsMissing()
if (noTlc !== false) console.log(`specs: ${noTlc}, so the modules in TLA+ are skipped`)
for (const spec of chosen) {
  console.log(`${spec.name}: ${spec.describes}`)
  await check(spec)
}
console.log(`${counts.passed} passed, ${counts.failed} failed, ${counts.skipped} skipped`)
process.exit(counts.failed > 0 ? 1 : 0)

async function check({ name, bounds, larger }: Spec): Promise<void> {
  for (const { tla, promela } of bounds) {
    const states = await tlc(tla, () => checkTla(name, tla))
    await spin(promela, () => checkPromela(name, promela), { states })
  }
  for (const macros of larger) await spin(macros, () => checkPromela(name, macros))
  const [{ tla, promela }] = bounds
  const isBroken = true
  await tlc(tla, () => checkTla(name, tla, { isBroken }), { isBroken })
  await spin(promela, () => checkPromela(name, promela, { isBroken }), { isBroken })
}

interface Expected {
  readonly isBroken?: boolean
  /** What the other checker has counted. */
  readonly states?: number | undefined
}

async function tlc(
  bounds: object,
  run: () => Promise<Exploration>,
  expected: Expected = {},
): Promise<number | undefined> {
  if (noTlc === false) return report('TLA+', bounds, run, expected)
  counts.skipped += 1
  return undefined
}

async function spin(
  bounds: object,
  run: () => Promise<Exploration>,
  expected: Expected = {},
): Promise<void> {
  if (noSpin === false) await report('Promela', bounds, run, expected)
  else counts.skipped += 1
}

/** Returns the number of states. */
async function report(
  language: string,
  bounds: object,
  run: () => Promise<Exploration>,
  { isBroken = false, states: counted }: Expected = {},
): Promise<number> {
  const startedMs = performance.now()
  const { states, violation } = await run()
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(1)
  const isSame = counted === undefined || counted === states
  const isRight = isBroken === (violation !== undefined) && isSame
  counts[isRight ? 'passed' : 'failed'] += 1
  const found = isBroken
    ? violation === undefined
      ? 'the mistake is NOT found'
      : 'the mistake is found'
    : (violation ?? (isSame ? 'holds' : `the other language has ${counted} states`))
  const within = Object.entries(bounds).map(([name, value]) => `${name} ${value}`)
  const mark = isRight ? 'ok' : 'FAILED'
  console.log(
    `  ${mark} ${[language, ...within].join(', ')}: ${found}, ${states} states, ${seconds} s`,
  )
  return states
}
