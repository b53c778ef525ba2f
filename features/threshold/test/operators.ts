// What the operators of members type.

import assert from 'node:assert/strict'
import { type Machine, until } from '@myelin/fixtures/duties'

/** Starts a command at the founder, and approves its request as the operators would. */
export async function approved(
  founder: Machine,
  others: readonly Machine[],
  words: string,
  agent = '',
) {
  const command = founder.start(...words.split(' '))
  const id = (await command.line(/myelin ca approve \w+$/)).split(' ').at(-1) as string
  for (const member of others) {
    const hasArrived = async () =>
      (await member.call('threshold-status', {})).waiting.map((one) => one.id)
    await until(async () => assert.ok((await hasArrived()).includes(id)))
    await member.ok('ca', 'approve', id, ...(agent ? ['--agent', agent] : []))
  }
  return command
}

export async function done(
  founder: Machine,
  others: readonly Machine[],
  words: string,
  agent = '',
) {
  const command = await approved(founder, others, words, agent)
  assert.equal(await command.exit, 0, command.lines.join('\n'))
  return await command.line(words.startsWith('ca token') ? /^myelin-ca-/ : /./)
}

export async function refused(at: Machine, words: string, fault: RegExp): Promise<void> {
  const { code, stderr } = await at.run(...words.split(' '))
  assert.notEqual(code, 0, words)
  assert.match(stderr, fault)
}
