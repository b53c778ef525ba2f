// Grants through the command: in a PBFT cluster of four processes, and in the contract on anvil.

import assert from 'node:assert/strict'
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { Member, startMembers } from '@myelin/fixtures/command/member'
import { startMyelin } from '@myelin/fixtures/command/run-myelin'
import { skipWithoutChain, testChain } from '@myelin/fixtures/servers/test-chain'
import { capabilitiesOf, decodeCertificate, decodePemChain } from '@myelin/identity/x509'
import { verifies } from '@myelin/testkit'
import * as fc from 'fast-check'
import {
  CoordinationStore,
  decodeResult,
  encodeCommand,
} from '../../../packages/consensus/src/index.ts'

const onChain = { skip: skipWithoutChain, tags: ['slow'] }

/** An authority, and an agent that gets certificates from it. */
async function authorityIn(root: string) {
  const [ca, lab] = [new Member(root, 'ca'), new Member(root, 'lab')]
  const [{ agent: id }] = await Promise.all([lab.json('init', 'lab'), ca.ok('ca', 'init')])
  await ca.ok('ca', 'intermediate', 'europe', '--can', 'all')
  let count = 0
  const issue = () => ['ca', 'issue', `lab-${count++}`, '--agent', id, '--can', 'all']
  const serve = ['ca', 'serve', '--http', '127.0.0.1:0', '--https', '127.0.0.1:0', '--json']
  return {
    id: id as string,
    ca,
    serve,
    issue,
    issued: async () => {
      const { certificate } = await ca.json(...issue())
      const chain = decodePemChain(readFileSync(join(root, 'ca', certificate), 'utf8'))
      const leaf = decodeCertificate((chain.ok && chain.value[0]) || new Uint8Array(0))
      const mask = leaf.ok ? capabilitiesOf(leaf.value) : leaf
      return mask.ok ? mask.value : mask.fault
    },
    start: (...words: string[]) => startMyelin([...serve, ...words], { cwd: join(root, 'ca') }),
    /** Asks the server, with a token that grants everything. */
    enrol: async (line: string) => {
      const at = JSON.parse(line).https
      const { token } = await ca.json('ca', 'token', 'lab', '--at', at, '--can', 'all')
      return await lab.run('enrol', token, '--json')
    },
  }
}

async function refused(member: Member, words: readonly string[], says: RegExp) {
  const { code, stdout, stderr } = await member.run(...words)
  assert.match(stdout + stderr, says)
  assert.notEqual(code, 0)
}

test('a grant withdrawn in a cluster is missing from the next certificate', {
  tags: ['slow'],
}, async () => {
  verifies('R204')
  using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-grants-'))
  await using running = new AsyncDisposableStack()
  const names = ['alice', 'bob', 'carol', 'dave']
  const all = await startMembers(root.path, names, running)
  const [alice, bob, carol, dave] = all as [Member, Member, Member, Member]
  await Promise.all(
    all.map(async (member, i) => {
      for (const other of all.slice(0, i))
        await member.ok('join', (await other.json('invite')).token)
    }),
  )
  await Promise.all(
    all.map((member, i) =>
      member.ok('cluster', 'start', ...names.toSpliced(i, 1), '--tolerates', 'byzantine'),
    ),
  )
  const { id, ca, serve, issue, issued, start, enrol } = await authorityIn(root.path)
  const source = ['--grants', 'cluster:lab', '--home', '../carol/.myelin']
  await refused(ca, [...serve, ...source], /no grants called lab/)
  await alice.ok('grants', 'create', 'lab')
  await refused(bob, ['grants', 'create', 'lab'], /choose another name/)
  await alice.ok(
    'grants',
    'add',
    'lab',
    id,
    '--can',
    'forward-propagation,backpropagation,real-time',
  )
  await refused(bob, ['grants', 'add', 'lab', id, '--can', 'all'], /not_owner/)
  await using server = start(...source)
  const line = await server.line(/"https"/)
  assert.equal(await issued(), 0x43)

  dave.running?.kill('SIGKILL')
  await dave.running?.exit
  await alice.until(() => alice.ok('grants', 'withdraw', 'lab', id, '--can', 'backpropagation'))
  assert.equal(await issued(), 0x41)
  await alice.ok('grants', 'hand-over', 'lab', 'bob')
  await refused(alice, ['grants', 'withdraw', 'lab', id, '--can', 'all'], /not_owner/)
  const withdraw = () => bob.ok('grants', 'withdraw', 'lab', id, '--can', 'forward-propagation')
  assert.match(await withdraw(), /^withdrew/)
  assert.match(await withdraw(), /^nothing changed/)
  assert.deepEqual((await carol.json('grants', 'list', 'lab')).grants, [
    { agent: id, capabilities: 0x40 },
  ])
  assert.deepEqual(JSON.parse((await enrol(line)).stdout).capabilities, ['real-time'])

  // Carol has a copy, but cannot know that it is the latest.
  bob.running?.kill('SIGKILL')
  await bob.running?.exit
  await refused(ca, issue(), /grants_unreadable/)
  await bob.up()
  const list = await bob.until(() => bob.json('grants', 'list', 'lab'))
  assert.deepEqual(list.grants, [{ agent: id, capabilities: 0x40 }])
  assert.equal(await ca.until(issued), 0x40)
})

test('a grant withdrawn with cast is missing from the next certificate', onChain, async () => {
  verifies('R204')
  using root = mkdtempDisposableSync(join(tmpdir(), 'myelin-grants-'))
  await using chain = await testChain()
  const [owner = ''] = chain.accounts
  const { id, ca, serve, issue, issued, start, enrol } = await authorityIn(root.path)
  assert.ok(await chain.send(owner, 'grant(string,uint32)', id, '0x43'))
  await chain.finalize()
  const source = ['--grants', `evm:${chain.url}/${chain.address}`]
  await refused(ca, [...serve, ...source], /--chain-id 1/)
  await refused(ca, [...serve, ...source, '--chain-id', '1'], /rpc_other_chain/)
  await using server = start(...source, '--chain-id', '31337')
  const line = await server.line(/"https"/)
  assert.equal(await issued(), 0x43)
  assert.ok(await chain.send(owner, 'withdraw(string,uint32)', id, '0x03'))
  await chain.finalize()
  assert.deepEqual(JSON.parse((await enrol(line)).stdout).capabilities, ['real-time'])
  await chain[Symbol.asyncDispose]()
  await refused(ca, issue(), /grants_unreadable/)
  assert.notEqual((await enrol(line)).code, 0)
  await server.line(/rpc_unanswered/)
})

test('the same calls give the same grants in a cluster and in the contract', onChain, async () => {
  await using chain = await testChain()
  const members = chain.accounts.slice(0, 2)
  const store = new CoordinationStore()
  let index = 0
  const send = (author: string, change: object) => {
    const command = encodeCommand({ op: 'grants', name: 'lab', nowMs: 1, ...change } as never)
    const origin = { author, members, liarsMax: 0, version: store.version }
    return decodeResult(store.apply(command, ++index, origin)).isDone
  }
  send(members[0] ?? '', { action: 'create' })
  const call = fc.record({
    by: fc.constantFrom(...members),
    action: fc.constantFrom('grant', 'grant', 'withdraw', 'withdraw', 'hand-over'),
    agent: fc.constantFrom('ann', 'ben'),
    next: fc.constantFrom(...members),
    capabilities: fc.constantFrom(0, 1, 0x0f0f0f0f, 0x80000003, 0xffffffff),
  })
  const seen = new Set<string>()
  for (const { by, action, agent, next, capabilities } of await fc.sample(call, {
    numRuns: 32,
    seed: 7,
  })) {
    const isMask = action !== 'hand-over'
    const isDone = send(by, { action, agent: isMask ? agent : next, capabilities })
    const words = isMask
      ? [`${action}(string,uint32)`, agent, `${capabilities}`]
      : ['handOver(address)', next]
    assert.equal(isDone, await chain.send(by, ...words), words.join(' '))
    const list = store.grants('lab')
    const own = isMask ? (list?.masks.get(agent) ?? 0) : list?.owner
    const asked = isMask ? ['capabilitiesOf(string)', agent] : ['owner()']
    assert.equal(BigInt(own ?? -1), BigInt(await chain.cast('call', chain.address, ...asked)))
    seen.add(`${action} ${isDone}`)
  }
  assert.equal(seen.size, 6, 'each call was both accepted and refused')
})
