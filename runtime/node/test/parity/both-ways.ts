// Runs one program with an agent of its own and with an attached one, and compares its effects.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { silentLogger } from '@myelin/base'
import { isFlow, pack, unpack } from '@myelin/feature/calls'
import type { MethodDeclaration } from '@myelin/feature/methods'
import {
  attachAgent,
  type CommonAgent,
  type CreateAgentOptions,
  createAgent,
  type NodeAgent,
} from '@myelin/node'
import { builtInFeatures } from '../../../agent/src/features/feature-list.ts'

export interface Scene {
  /** What the program uses. It is called `office`. */
  readonly agent: CommonAgent
  /** The same agent with the rights of its owner, for what has to be set up. */
  readonly owner: NodeAgent
  /** Another agent, called `peer`, that has joined. */
  readonly peer: NodeAgent
  /** Starts a further agent that has joined, and closes it afterwards. */
  meet(name: string): Promise<NodeAgent>
}

/** The program returns its effects. Both runs must have those that are `expected`. */
export function bothWays(
  title: string,
  program: (scene: Scene) => Promise<unknown>,
  expected: unknown,
  options: CreateAgentOptions = {},
): void {
  for (const way of ['own', 'attached'] as const)
    test(`${title} (${way})`, { timeout: 60_000 }, async () => {
      await using opened = new AsyncDisposableStack()
      const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-'))).path
      const usual = { listen: ['/ip4/127.0.0.1/tcp/0'], logger: silentLogger, ...options }
      const control = way === 'attached'
      const owner = opened.use(await createAgent({ ...usual, name: 'office', home, control }))
      const meet = async (name: string) => {
        const other = opened.use(await createAgent({ ...usual, name }))
        await other.join(await owner.invite({ roles: ['member'] }), { roles: ['member'] })
        return other
      }
      const peer = await meet('peer')
      const agent = control ? opened.use(await attachAgent({ home, logger: silentLogger })) : owner
      assert.deepEqual(await program({ agent, owner, peer, meet }), expected)
      assert.deepEqual(misfits.splice(0), [], 'each result has the form that its method declares')
    })
}

/** The code of the error with which a call ends, or `ok`. */
export async function codeOf(call: () => unknown): Promise<string> {
  try {
    await call()
    return 'ok'
  } catch (error) {
    return Object(error).code ?? Object(error).name
  }
}

// The wrappers of other languages are generated from the declared results, so these have to be true.
const misfits: string[] = []
for (const feature of builtInFeatures) {
  const { methods = {}, calls = {} } = (await feature.control?.()) ?? {}
  for (const [name, { caller, result, yields }] of Object.entries(
    methods as Record<string, MethodDeclaration>,
  )) {
    const run = Reflect.get(calls, name) as (...given: unknown[]) => unknown
    const checked = (value: unknown) => {
      const sent = unpack(pack(value))
      const fits = (yields ?? result)?.accepts(sent) ?? Object.keys(Object(sent)).length === 0
      if (!fits) misfits.push(`${name}: ${JSON.stringify(sent)}`)
      return value
    }
    const watched = async (...given: unknown[]) => {
      const returned = await run(...given)
      return isFlow(returned) ? watch(returned, checked) : checked(returned)
    }
    if (caller !== undefined) Reflect.set(calls, name, watched)
  }
}

function watch(
  flow: AsyncIterable<unknown>,
  see: (value: unknown) => unknown,
): AsyncIterable<unknown> {
  const values = flow[Symbol.asyncIterator]()
  const next = () => {
    const read = values.next()
    read.then(({ done, value }) => done || see(value)).catch(() => {})
    return read
  }
  return {
    [Symbol.asyncIterator]: () => ({
      next,
      return: async () => ({ done: true, value: await values.return?.() }),
    }),
  }
}
