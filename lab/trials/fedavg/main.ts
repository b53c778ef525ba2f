// Federated averaging on MNIST, beside the figures of the paper that introduced it:
// `npm run -s lab -- fedavg [CASE …] [--data DIR] [--rounds N] [--rate R] [--json]`. The folder has to hold the
// four files of MNIST. Without a case, all of them run, which takes some minutes of one core.

import { parseArgs } from 'node:util'
import { sharedPath } from '@myelin/testkit'
import { readIdx } from '../../../features/learning/src/feature/swarm/idx-data.ts'
import { type Case, cases, comparedRounds } from './cases.ts'

/** The accuracy that the paper counts the rounds to. */
const target = 0.97

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    data: { type: 'string' },
    rounds: { type: 'string' },
    rate: { type: 'string' },
    json: { type: 'boolean', default: false },
  },
})
const folder = values.data ?? sharedPath('data/mnist')
const unknown = positionals.find((name) => !cases.some((one) => one.name === name))
if (folder === undefined || unknown !== undefined) {
  const names = cases.map(({ name }) => name).join(', ')
  const fault = unknown === undefined ? 'pass --data with a folder of MNIST' : `no case ${unknown}`
  console.error(`fedavg: ${fault}; the cases are ${names}`)
  process.exit(2)
}
const data = readIdx(folder, 'train')
const test = readIdx(folder, 't10k')
for (const one of cases)
  if (positionals.length === 0 || positionals.includes(one.name)) await report(changed(one))

function changed(one: Case): Case {
  const plan = {
    ...one.plan,
    ...(values.rounds !== undefined && { rounds: Number(values.rounds) }),
    ...(values.rate !== undefined && { learningRate: Number(values.rate) }),
  }
  return { ...one, plan }
}

/** Ends a training that has reached the target, unless others are compared with it. */
async function report(one: Case): Promise<void> {
  const { name, describes, published } = one
  const before = process.cpuUsage()
  const accuracies: number[] = []
  let reached: number | undefined
  for await (const accuracy of one.train(one.plan, { data, test })) {
    accuracies.push(accuracy)
    const rounds = accuracies.length
    if (accuracy >= target) reached ??= rounds
    if (process.stderr.isTTY) process.stderr.write(`\r${name} ${rounds}: ${percent(accuracy)} `)
    if (reached !== undefined && rounds >= comparedRounds) break
  }
  if (process.stderr.isTTY) process.stderr.write('\r')
  const { user, system } = process.cpuUsage(before)
  const seconds = Math.round((user + system) / 1e6)
  const rounds = accuracies.length
  const [last = 0, best] = [accuracies.at(-1), Math.max(...accuracies)]
  if (values.json) {
    console.log(
      JSON.stringify({ name, rounds, reached, published, last, best, seconds, accuracies }),
    )
    return
  }
  const count = reached === undefined ? `not in ${rounds} rounds` : `in ${reached} rounds`
  const paper = published === undefined ? '' : `, in the paper in ${published}`
  console.log(`${name}: ${describes}`)
  console.log(`  97 % ${count}${paper}; last ${percent(last)}, best ${percent(best)}, ${seconds} s`)
}

function percent(share: number): string {
  return `${(100 * share).toFixed(2)} %`
}
