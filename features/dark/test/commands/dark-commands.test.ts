// The commands for dark domains, with the control methods of agents in a simulated mesh behind them.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Output, parseCommandLine } from '@myelin/command'
import type { NodeAgent } from '@myelin/node'
import { darkControl } from '../../src/feature/control.ts'
import { darkDomains } from '../../src/feature/index.ts'
import { type LastingSwarm, lastingSwarm } from '../agents/lasting-swarm.ts'

const slow = { tags: ['slow'] }

interface Printed {
  readonly code: number
  readonly lines: readonly string[]
}

/** Returns a function that runs `myelin dark WORDS…` at the agent. */
function commandsAt(
  swarm: LastingSwarm,
  agent: NodeAgent,
): (...words: string[]) => Promise<Printed> {
  const call = { slot: { attached: agent }, service: undefined }
  const open = async () => ({
    call: async (method: keyof typeof darkControl.calls, params: never) =>
      await darkControl.calls[method](params, call as never),
    [Symbol.asyncDispose]: async () => {},
  })
  return async (verb, ...words) => {
    const command = (await darkDomains.commands?.[`dark ${verb}`]?.()) ?? assert.fail(verb)
    let text = ''
    const stdout = { write: (part: string | Uint8Array) => (text += part) }
    const output = new Output({ stdout, stderr: { write: () => {} }, isJson: false })
    const host = { openDaemon: open, openAgent: open } as never
    const context = { host, output, environment: {}, signal: new AbortController().signal }
    const running = Promise.resolve(command.execute(parseCommandLine(command, words), context))
    return { code: (await swarm.complete(running)) ?? 0, lines: text.trimEnd().split('\n') }
  }
}

test('a domain is created, listed, resolved by another agent and removed', slow, async () => {
  const swarm = await lastingSwarm(1)
  const [ann, ben] = [commandsAt(swarm, swarm.agent('ann')), commandsAt(swarm, swarm.agent('ben'))]
  assert.match((await ann('list')).lines.join(), /has no dark domain/)
  const [address = ''] = (await ann('create', 'shop')).lines
  assert.match(address, /^\w+\.dark$/)
  assert.deepEqual(
    (await ann('list')).lines.map((line) => line.split(/ +/)),
    [
      ['NAME', 'STATE', 'FOR', 'CALLS', 'REFUSED', 'ADDRESS'],
      ['shop', 'open', 'all', '0', '0', address],
    ],
  )
  const resolved = await ben('resolve', address)
  assert.equal(resolved.code, 0)
  assert.match(resolved.lines.join(), /can be called through \d agents/)
  assert.deepEqual((await ann('remove', 'shop')).lines, [`removed ${address}`])
  await assert.rejects(ann('invite', 'shop', 'bob'), /there is no domain "shop"/)
})

test(
  'the address of a private domain resolves only while its caller is invited',
  slow,
  async () => {
    const swarm = await lastingSwarm(2)
    const [ann, ben] = [
      commandsAt(swarm, swarm.agent('ann')),
      commandsAt(swarm, swarm.agent('ben')),
    ]
    const { lines: created } = await ann('create', 'office', '--private')
    assert.ok(created.includes('let a caller in with: myelin dark invite office CALLER'))
    const [invited = ''] = (await ann('invite', 'office', 'bob')).lines
    assert.equal((await ben('resolve', invited)).code, 0)
    assert.deepEqual((await ann('confirm', 'office')).lines, ['may call: bob', 'held back: nobody'])
    assert.deepEqual((await ann('revoke', 'office', 'bob')).lines, [
      'bob cannot call office any more',
    ])
    assert.deepEqual(await commandsAt(swarm, swarm.agent('cem'))('resolve', invited), {
      code: 1,
      lines: ['the domain is private, and this address contains no key that it accepts'],
    })
  },
)

test(
  'a domain in a mesh that is too small is listed as unreachable, with the reason',
  slow,
  async () => {
    const swarm = await lastingSwarm(3, { size: 2 })
    const ann = commandsAt(swarm, swarm.agent('ann'))
    assert.match((await ann('create', 'shop')).lines[1] ?? '', /^nobody can call it yet: /)
    assert.match((await ann('list')).lines[1] ?? '', /^shop +unreachable /)
  },
)
