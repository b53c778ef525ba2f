// Gives every public call that takes options a misspelt name, a wrong value, and the options of its
// siblings. The compiler lists the calls, so a new one fails here until it checks its options.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { MyelinError } from '@myelin/base'
import { systemClock } from '@myelin/base/system'
import { attachAgent, createAgent, openDoor, startAgentWorkers } from '@myelin/node'
import { entryPoints } from '../../../../scripts/api/entry-points.ts'
import { type OptionCall, optionCalls } from '../../../../scripts/api/option-calls.ts'
import { packagePath } from '../../../../scripts/layers/workspaces.ts'

const root = resolve(import.meta.dirname, '../../../..')
const source = (path: string) => import(pathToFileURL(join(root, path)).href)
const inside = (name: string, file: string) => source(packagePath(`${name}/src/${file}.ts`))
/** For what needs a network or a device. Its methods check before they touch anything. */
const methodsOf = async (name: string, file: string, type: string) =>
  (await inside(name, file))[type].prototype

const leftOut = [
  // Ports, which a program implements for Myelin to call.
  /[cC]lock$|\.(transports?|libp2p\.sessions)$|:defineFeature\(\)|:(anonymousC|c)allerOf\(\)|transport:\w+\(\)/,
  // Parts that the types show, and that only their owner calls.
  /\.(replica|feed|circuits|door)$/,
  // The details of an error and the constants of a formula are data.
  /Error$|[:.]Refusal$|:backoffMs$/,
  // The builder hands them to createAgent.
  /NeuralCommBuilder\(\)\.options$/,
]

/** The arguments in front of the options, where text does not get as far as the check. */
function argumentsOf({ path, index }: OptionCall, peer: string): unknown[] {
  if (path.endsWith('jobs.get')) return ['0'.repeat(32)]
  if (path.endsWith('groups.renew')) return ['group']
  if (path.endsWith('jobs.work')) return ['queue', () => {}]
  return [peer, 'data', new Uint8Array(1)].slice(0, index)
}

async function receivers(stack: AsyncDisposableStack): Promise<Record<string, unknown>> {
  const { path: home } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-options-')))
  const agent = stack.use(await createAgent({ home, mesh: { isOn: true } }))
  const at = (path: string) => `myelin:createAgent().${path}`
  const { visitOver } = await inside('credentials', 'feature/visit')
  const host = { fabric: agent, guard: { gate: () => {} }, clock: systemClock }
  const { nnpEndpoint } = await inside('gateway', 'nnp-endpoint')
  const { join: joinFromPage } = await inside('browser', 'joining')
  const socket = join(home, 'door.sock')
  await stack.use(openDoor(agent)).listen(socket)
  const attached = stack.use(await attachAgent({ socket }))
  const job = await attached.jobs.submit('queue', 1)
  return {
    'myelin:attachAgent()': attached,
    'myelin:attachAgent().mail.inbox()': attached.mail.inbox(),
    'myelin:attachAgent().jobs.submit()': job,
    'myelin:attachAgent().jobs.get()': job,
    'myelin:attachAgent().vault.open()': await attached.vault.open('vault'),
    'myelin:createAgent()': agent,
    [at('mail.inbox()')]: agent.mail.inbox(),
    [at('topics.inbox()')]: await agent.topics.inbox('news'),
    [at('jobs.work()')]: agent.jobs.work('idle', () => {}),
    [at('jobs.submit()')]: await agent.jobs.submit('queue', 1),
    [at('groups.create()')]: await agent.groups.create('group'),
    [at('vault.open()')]: await agent.vault.open('vault'),
    [at('assistants.join()')]: await methodsOf(
      'assistants',
      'feature/machine/local-assistant',
      'LocalAssistant',
    ),
    [at('assistants.team()')]: await methodsOf('assistants', 'feature/team/team', 'Team'),
    [at('network.htx')]: await methodsOf('htx', 'feature/htx-keys', 'HtxKeys'),
    [at('network.mix')]: await methodsOf('mix', 'feature/agent-mix', 'AgentMix'),
    [at('network.libp2p')]: await (await inside('libp2p', 'optional-packages'))
      .preloadLibp2p()
      .then(() => methodsOf('libp2p', 'p2p-node', 'P2PNode')),
    [at('network.nnp')]: nnpEndpoint({ admission: { watch: () => {} }, own: { watch: () => {} } }),
    [at('network.credentials.visit()')]: visitOver({ peer: {} }, host),
    [at('security.certificates.verifier')]: await methodsOf(
      'identity',
      'x509/path/certificate-verifier',
      'CertificateVerifier',
    ),
    'myelin:startAgentWorkers()': stack.use(
      await startAgentWorkers({
        module: new URL('data:text/javascript,export function setup() {}'),
        workers: 1,
        listen: ['/ip4/127.0.0.1/tcp/0'],
      }),
    ),
    'myelin/node/jobs:createTestJob()': (await inside('jobs', 'test-job')).createTestJob(),
    'myelin/inference:openEncrypted()': await methodsOf('inference', 'client', 'ModelClient'),
    'myelin/keystore/tpm:tpmKeys()': await methodsOf('keystore', 'tpm/tpm-keys', 'Tpm'),
    'myelin/browser:createAgent()': {
      join: joinFromPage.bind(undefined, {}),
      close: (await methodsOf('browser', 'browser-agent', 'BrowserAgent')).close,
    },
    'myelin/tables:tableOfRows()': (await inside('tables', 'table-of-rows')).tableOfRows('rows', [
      { a: 1 },
    ]),
  }
}

/** Follows a path to its function. What a class makes is represented by its prototype. */
async function find(path: string, made: Record<string, unknown>) {
  const [entry, rest = ''] = path.split(':')
  let value = await source(entryPoints(root).find(({ name }) => name === entry)?.source ?? '')
  let [owner, walked] = [undefined, `${entry}:`]
  for (const step of rest.match(/\.?\w+|\(\)/g) ?? []) {
    walked += step
    owner = value
    value = made[walked] ?? (step === '()' ? value?.prototype : value?.[step.replace('.', '')])
  }
  assert.equal(typeof value, 'function', `add to the receivers what has ${path}`)
  const isClass = String(value).startsWith('class')
  return async (given: unknown[]) => {
    const result = await (isClass ? new value(...given) : value.apply(owner, given))
    if (/Stream$|\.(parts|events|changes|batches)$|predict$/.test(path)) await result.next()
  }
}

test('every public call refuses a wrong option', { tags: ['slow'] }, async (t) => {
  const calls = optionCalls(root, (path) => leftOut.some((pattern) => pattern.test(path)))
  assert.ok(calls.length > 140, `only ${calls.length} calls were found`)
  await using stack = new AsyncDisposableStack()
  const made = await receivers(stack)
  const { id: peer } = stack.use(await createAgent())
  const namesIn = (isOne: (other: OptionCall) => boolean) =>
    new Set(calls.filter(isOne).flatMap(({ names }) => names))
  const faults: string[] = []
  let tries = 0
  for (const call of calls) {
    const run = await find(call.path, made).catch((error) => void faults.push(error.message))
    if (run === undefined) continue
    const own = namesIn(({ path }) => path === call.path)
    const siblings = namesIn(({ path }) => familyOf(path) === familyOf(call.path))
    const wrong: [string, unknown][] = [
      ...call.names.map((name): [string, unknown] => [`${name}x`, true]),
      ...call.names.map((name): [string, unknown] => [name, Symbol('wrong')]),
      ...[...siblings]
        .filter((name) => !own.has(name))
        .map((name): [string, unknown] => [name, Symbol('foreign')]),
    ]
    for (const [name, value] of wrong) {
      tries += 1
      const ask = (options: object) =>
        run([...argumentsOf(call, peer), options]).catch((error) => error)
      let error = await ask(stoppedAfter(name, value))
      // Settings are copied before they are checked, and every fault in them is refused.
      if (error === stop) error = await ask({ [name]: value })
      if (error instanceof MyelinError && error.message.includes(name)) continue
      faults.push(`${call.path} says nothing about ${name} (${error})`)
      break
    }
  }
  t.diagnostic(`${calls.length} calls, ${tries} wrong options`)
  assert.deepEqual(faults, [])
})

/** The methods of an agent are siblings, and so are the other calls of an entry point. */
const familyOf = (path: string) => /^myelin:createAgent\(|^[^:]+/.exec(path)?.[0]

const stop = new Error('the check has gone on')

/** Ends the call once its check has passed the option, so that it has no effect. */
function stoppedAfter(name: string, value: unknown): object {
  return {
    [name]: value,
    get last() {
      throw stop
    },
  }
}
