// ARCHITECTURE.md lists the functions through which a message, a mail, a job and a connection pass. Here they pass, between two agents of
// this process, and the debugger notes which of these functions run, and in which order.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { Session } from 'node:inspector/promises'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually } from '@myelin/testkit'

const text = readFileSync(join(import.meta.dirname, '../../../../ARCHITECTURE.md'), 'utf8')
const hops: string[] = []
const hopsName = 'hopsOfThisTest'
Object.assign(globalThis, { [hopsName]: hops })

/** What passes: from the start of the call to the end of its path. */
const paths: Readonly<Record<string, (alice: NodeAgent, bob: NodeAgent) => Promise<unknown>>> = {
  'The path of a message': (alice, bob) => alice.send(bob.id, 'data', Uint8Array.of(1)),
  'The path of mail': (alice, bob) => alice.mail.send(bob.id, 'data', Uint8Array.of(1)),
  'The path of a job': async (alice, bob) => {
    const worker = bob.jobs.work('shout', () => 'HELLO')
    const job = await alice.jobs.submit('shout', 'hello')
    await job.result()
    await worker.close()
  },
  'The path of an incoming connection': async (alice, bob) => {
    // An agent may dial again by itself before this resolves.
    await alice.disconnect(bob.id)
    await alice.connect(bob.id)
  },
}

/** The functions of a section, each as `file.ts name`. */
function listed(heading: string): string[] {
  const [, section = ''] = text.split(`\n## ${heading}\n`)
  const items = section.split('\n## ', 1)[0]?.matchAll(/^\d+\. `([\w-]+\.ts)` `(#?\w+)`/gm) ?? []
  return [...items].map(([, file, name]) => `${file} ${name}`)
}

/** The functions in the diagram of a section: `send(), post()`. */
function drawn(heading: string): string[] {
  const [, diagram = ''] = text.split(`\n## ${heading}\n`)[1]?.split('```') ?? []
  return [...diagram.matchAll(/(\w+)\(\)/g)].map(([, name = '']) => name)
}

/** The first of the steps that does not follow the ones before it. */
function missingStep(steps: readonly string[], ran: readonly string[]): string | undefined {
  let from = 0
  return steps.find((step) => {
    from = ran.indexOf(step, from) + 1
    return from === 0
  })
}

async function withTwoAgents(use: (alice: NodeAgent, bob: NodeAgent) => Promise<void>) {
  await using alice = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  await using bob = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
  bob.handle('data', () => {})
  await alice.join(await bob.invite({ roles: ['member'] }), { roles: ['member'] })
  await use(alice, bob)
}

/** Notes each call of the functions. Their places come from the coverage of what has run, so no source is parsed. */
async function watchCalls(debug: Session, functions: ReadonlySet<string>): Promise<Set<string>> {
  const found = new Set<string>()
  const { result } = await debug.post('Profiler.takePreciseCoverage')
  await debug.post('Profiler.stopPreciseCoverage')
  for (const { scriptId, url, functions: covered } of result) {
    if (!/\/(?:packages|features|integrations|runtime)\/\w+\/src\//.test(url)) continue
    const { scriptSource } = await debug.post('Debugger.getScriptSource', { scriptId })
    const placeOf = (offset: number) => {
      const lines = scriptSource.slice(0, offset).split('\n')
      return { scriptId, lineNumber: lines.length - 1, columnNumber: lines.at(-1)?.length ?? 0 }
    }
    for (const { functionName, ranges } of covered) {
      const name = `${basename(url)} ${functionName}`
      const [range] = ranges
      if (!functions.has(name) || range === undefined) continue
      const { locations } = await debug.post('Debugger.getPossibleBreakpoints', {
        start: placeOf(range.startOffset),
        end: placeOf(range.endOffset),
        restrictToFunction: true,
      })
      const [location] = locations
      if (location === undefined) continue
      // The condition notes the call and is false, so the program never stops.
      const condition = `(globalThis.${hopsName}.push(${JSON.stringify(name)}), false)`
      await debug.post('Debugger.setBreakpoint', { location, condition })
      found.add(name)
    }
  }
  return found
}

test('messages, mail, jobs and connections pass through the functions that the architecture lists', async () => {
  using debug = Object.assign(new Session(), { [Symbol.dispose]: () => debug.disconnect() })
  debug.connect()
  await debug.post('Profiler.enable')
  await debug.post('Debugger.enable')
  await debug.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })
  await withTwoAgents(async (alice, bob) => {
    for (const pass of Object.values(paths)) await pass(alice, bob)
  })
  const all = new Set(Object.keys(paths).flatMap(listed))
  assert.ok(all.size > 30)
  const found = await watchCalls(debug, all)
  assert.deepEqual(
    [...all].filter((name) => !found.has(name)),
    [],
    'no such function has run',
  )

  await withTwoAgents(async (alice, bob) => {
    for (const [heading, pass] of Object.entries(paths)) {
      const steps = listed(heading)
      hops.length = 0
      await pass(alice, bob)
      // The last steps are bob's, who may be behind.
      // If they never come, the assertion tells which one is missing.
      await eventually(() => missingStep(steps, hops) === undefined).catch(() => {})
      assert.equal(missingStep(steps, hops), undefined, `${heading}: ran ${hops.join(', ')}`)
    }
  })
})

test('the diagrams of the paths show functions of the lists, in their order', () => {
  for (const heading of Object.keys(paths)) {
    const names = listed(heading).map((step) => step.replace(/.* #?/, ''))
    assert.ok(drawn(heading).length > 5, heading)
    assert.equal(missingStep(drawn(heading), names), undefined, heading)
  }
})
