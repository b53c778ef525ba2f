// Three sites in network namespaces join once, and run three experiments with a reboot of all machines between
// them. Nothing is typed at a site after its setup but one approval. Fails unless the trained weights are the
// expected ones, and the experiment that would exceed a budget is refused before it spends any. Needs root.
//
//   npm run lab -- standing-sites
// inputs: sdks/python/src

import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { commandProgram, commandWords } from '@myelin/fixtures/command/command-words'
import {
  expectedWeight,
  firstModel,
  firstWeight,
  patientName,
  pythonVariables,
  sampleProgram,
  startsIn,
  weightIn,
  withoutNumpy,
  writeSiteData,
} from '@myelin/fixtures/learning/site-samples'
import { Networks, skipWithoutNamespaces } from '@myelin/fixtures/networks/namespaces'
import { eventually } from '@myelin/testkit'

const lifetimeMs = 10 * 60_000
const patiently = { withinMs: 120_000, everyMs: 200 }
const labAddress = '10.77.0.1'

assert.equal(skipWithoutNamespaces || withoutNumpy, false)
using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-standing-sites-'))
await using networks = new Networks('wan')
const everything: string[] = []

function machine(name: string, address: string) {
  const host = networks.machine(name, { wan: address })
  const folder = join(root.path, name)
  mkdirSync(folder)
  let daemon: ChildProcess | undefined
  const start = (words: readonly string[], variables = {}) => {
    const env = { PATH: process.env.PATH, HOME: folder, ...variables }
    const setting = { cwd: folder, env, timeout: lifetimeMs }
    const child = host.start(commandProgram, [...commandWords, ...words], setting)
    const lines: string[] = []
    for (const input of [child.stdout, child.stderr])
      createInterface({ input: input as NodeJS.ReadableStream }).on('line', (line) => {
        lines.push(line)
        everything.push(line)
      })
    const line = (pattern: RegExp) =>
      eventually(() => lines.find((one) => pattern.test(one)), patiently)
    const ended = once(child, 'close').then(([code]) => ({ code, text: lines.join('\n') }))
    return { child, line, ended }
  }
  return {
    name,
    host,
    folder,
    start,
    async ok(line: string, variables = {}): Promise<string> {
      const { code, text } = await start(line.split(' '), variables).ended
      assert.equal(code, 0, `${name}$ myelin ${line.replace(/myelin-join-\S+/, 'TOKEN')}\n${text}`)
      return text
    },
    async boot(): Promise<void> {
      const up = start(['up', '--json'])
      daemon = up.child
      await up.line(/"event":"ready"/)
    },
    async crash(): Promise<void> {
      daemon?.kill('SIGKILL')
      await once(daemon as ChildProcess, 'exit')
    },
  }
}

const lab = machine('lab', labAddress)
const sites = ['north', 'south', 'island'].map((name, at) => machine(name, `10.77.0.${at + 2}`))
const island = sites[2] ?? assert.fail()
const dataOf = ({ folder }: typeof lab) => join(folder, 'data')
const starts = () => sites.map((site) => startsIn(dataOf(site)).length)
const accounts = () =>
  sites.map(({ folder }) => readFileSync(join(folder, '.myelin/privacy-account.json'), 'utf8'))
const statusAt = async (site: typeof lab) => JSON.parse(await site.ok('site status --json'))
const reboot = async (...late: (typeof lab)[]) => {
  await Promise.all([lab, ...sites].map((one) => one.crash()))
  for (const one of [...sites, lab]) if (!late.includes(one)) await one.boot()
}
const experiment = (home: string, options: string) =>
  lab.start(
    `learn start --model first.safetensors --program train.py --sites north,south,island --private --home ${home} ${options}`.split(
      ' ',
    ),
  )
const weightOf = async (home: string) => {
  await lab.ok(`learn export ${home}-result.safetensors --home ${home}`)
  return weightIn(join(lab.folder, `${home}-result.safetensors`))
}
const succeeds = async ({ ended }: ReturnType<typeof experiment>) => {
  const { code, text } = await ended
  console.log(text)
  assert.equal(code, 0)
}

// The budgets are far above those of a real study, so that the noise leaves a result to compare.
const [epsilon, clip, rounds, rate] = [3000, 20, 3, 0.25]
const [means, budgets] = [
  [52, 60, 68],
  [9900, 9900, 7500],
] as const
const privately = `--epsilon ${epsilon} --clip ${clip} --rounds ${rounds}`
const tolerance = 3

await lab.ok('init --name lab --listen /ip4/0.0.0.0/tcp/4001')
await lab.boot()
writeFileSync(join(lab.folder, 'first.safetensors'), firstModel)
const fellows: string[] = []
for (const site of sites)
  fellows.push(`--fellow ${JSON.parse(await site.ok(`init --name ${site.name} --json`)).agent}`)
for (const [at, site] of sites.entries()) {
  // A hospital accepts no connections.
  site.host.run('iptables', '-A INPUT -i wan -p tcp --syn -j DROP'.split(' '))
  writeSiteData(dataOf(site), means[at] ?? 0)
  const { token } = JSON.parse(await lab.ok('invite --role worker --json'))
  await site.ok(
    `site join ${token} --data data --epsilon ${budgets[at]} --private ${fellows.join(' ')}`,
    pythonVariables,
  )
  await site.boot()
}

console.log('1: a new program, which each owner approves once')
writeFileSync(join(lab.folder, 'train.py'), sampleProgram(rate))
const first = experiment('first', privately)
for (const { name } of sites) await first.line(new RegExp(`${name} waits for its owner`))
// Other trainings begin without the missing workers after a minute.
await new Promise((resolve) => setTimeout(resolve, 65_000))
assert.deepEqual(starts(), [0, 0, 0])
for (const site of sites) {
  const shown = await site.ok('site show train.py')
  await site.ok(/^approve it with: myelin (.*)$/m.exec(shown)?.[1] ?? assert.fail(shown))
}
await succeeds(first)
const expected = expectedWeight(60, rate, rounds)
assert.ok(firstWeight - expected > 5 * tolerance)
const requireTrained = async (home: string) => {
  const weight = await weightOf(home)
  console.log(`the weight is ${weight}, and would be ${expected} without noise`)
  assert.ok(Math.abs(weight - expected) < tolerance && weight !== expected)
}
await requireTrained('first')
const spentOnce = (await statusAt(island)).spent
assert.ok(spentOnce > epsilon / 2, `${spentOnce}`)

console.log('\n2: after a reboot, with one site that comes back late')
await reboot(island)
const second = experiment('second', privately)
await second.line(/island is away/)
await second.line(/north is ready/)
await island.boot()
await succeeds(second)
await requireTrained('second')
const spentTwice = (await statusAt(island)).spent
console.log(`island has spent ${spentOnce}, and then ${spentTwice} of ${budgets[2]}`)
assert.ok(spentTwice > 1.5 * spentOnce)
// What is left covers a round, so only a check of the whole plan refuses the next experiment in time.
assert.ok(budgets[2] - spentTwice > spentOnce / rounds)

console.log('\n3: after another reboot, beyond the budget of one site')
await reboot()
const before = accounts()
const third = await experiment('third', privately).ended
console.log(third.text)
assert.equal(third.code, 1)
assert.match(third.text, /LEARNING_SWARM_FAILED: (?=.*island).*exceed the budget/)
for (const site of sites) {
  const trusted = async () => JSON.parse(await site.ok('trust list --json')).trusted.length
  await eventually(async () => (await trusted()) === 1, patiently)
}
assert.deepEqual(accounts(), before)
assert.ok(
  starts().every((count) => count === 2 || count === 3),
  `${starts()}`,
)
assert.ok(!everything.join().includes(patientName))

for (const { host } of sites)
  host.run('iptables', '-A OUTPUT -o wan -p tcp --syn ! --dport 4001'.split(' '))
await reboot()
await new Promise((resolve) => setTimeout(resolve, 10_000))
for (const { name, host } of sites) {
  const dialled = /-c (\d+) /.exec(host.run('iptables', '-v -S OUTPUT 1'.split(' ')))?.[1]
  assert.equal(dialled, '0', `${name} dials a finished training`)
}
console.log('\nthe accounts are unchanged, and no site dials a finished training')
