// Follows data from one agent to another through every layer: the fabric, HTX behind a web site and
// the network, with the branches of vault, group, mixes and radio. The tests continue each other.

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { hexEncode, utf8Encode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { anyPort, identity, portOf, skip } from '@myelin/fixtures/htx/htx-scene'
import {
  freeArea,
  heardOf,
  loopback,
  onAir,
  radioAgent,
  trust,
} from '@myelin/fixtures/radios/radio-scene'
import { decodeClientHello, fingerprintOf } from '@myelin/htx/tls'
import { type CreateAgentOptions, createAgent, type NodeAgent } from '@myelin/node'
import { eventually, verifies } from '@myelin/testkit'
import { verifyProof } from '@myelin/vault'

const opened = new AsyncDisposableStack()
const home = opened.use(mkdtempDisposableSync(join(tmpdir(), 'myelin-data-flow-'))).path
const site = { listen: [anyPort], tls: identity } satisfies CreateAgentOptions
/** What an observer of the network sees of the connection from alice to bob. */
const wire: Buffer[] = []
let alice: NodeAgent
let bob: NodeAgent
let tapped = ''

before(async () => {
  if (skip) return
  const { radio } = await freeArea()
  alice = opened.use(await radioAgent('alice', [radio]))
  bob = opened.use(await radioAgent('bob', [radio], { ...site, home, htx: { isRequired: false } }))
  await Promise.all([trust(alice, bob), trust(bob, alice)])
  const sockets = new Set<Socket>()
  const tap = createServer((near) => {
    const far = connect(portOf(bob), loopback)
    near.on('data', (chunk: Buffer) => wire.push(chunk))
    near.pipe(far).pipe(near)
    for (const socket of [near, far]) sockets.add(socket.setNoDelay().on('error', () => {}))
  })
  await once(tap.listen(0, loopback), 'listening')
  opened.defer(() => {
    for (const socket of sockets) socket.destroy()
    tap.close()
  })
  const { port } = tap.address() as AddressInfo
  tapped = bob.addresses[0]?.replace(`/tcp/${portOf(bob)}/`, `/tcp/${port}/`) ?? ''
})
after(() => opened.disposeAsync())

/** Runs `work` with a secret, which has to cross the wire, and must not be readable there. */
async function acrossTheWire(work: (secret: string) => Promise<void>): Promise<void> {
  const secret = hexEncode(systemRandom.fill(new Uint8Array(2000)))
  const from = wire.length
  await work(secret)
  const seen = Buffer.concat(wire.slice(from))
  assert.ok(seen.length >= 2000 && !seen.includes(secret.slice(0, 16)))
}

test('without a connection, the fabric sends mail as a bundle by radio', { skip }, async () => {
  verifies('R205', 'R248', 'R259')
  using _ = bob.handle('data', () => {})
  await eventually(() => heardOf(alice, bob), onAir)
  const receipt = await alice.mail.send(bob.id, 'data', utf8Encode('hello'), { receipt: 'read' })
  assert.deepEqual([receipt.signer, alice.mail.explain(bob.id).path], [bob.id, 'bundle'])
  assert.deepEqual([wire.length, alice.peers()], [0, []])
  assert.ok((bob.network.bundles?.node.counts.delivered ?? 0) > 0)
})

test('with one, it uses HTX, of which the network sees the TLS of a browser', {
  skip,
}, async () => {
  verifies('R205', 'R248')
  bob.handle('echo', ({ payload }) => payload)
  await alice.connect(tapped)
  const [peer] = alice.peers()
  assert.deepEqual([peer?.transport, alice.mail.explain(bob.id).path], ['htx', 'direct'])
  const hello = decodeClientHello(Buffer.concat(wire))
  assert.ok(hello.ok)
  assert.match(fingerprintOf(hello.value).ja4, /^t13i15\d\dh2_8daaf6152771_/)
  await acrossTheWire(async (secret) => {
    const { payload } = await alice.request(bob.id, 'echo', utf8Encode(secret))
    assert.equal(Buffer.from(payload as Uint8Array).toString(), secret)
  })
})

test('a bundle then takes HTX too, and not the radio', { skip }, async () => {
  verifies('R259')
  await acrossTheWire(async (secret) => {
    const destination = `dtn://${bob.id}/box` as const
    const arrived = Promise.withResolvers<Uint8Array>()
    using _ = bob.network.bundles?.node.serve(destination, (got) => arrived.resolve(got.payload))
    const payload = utf8Encode(secret)
    await alice.network.bundles?.node.send({ destination, payload, lifetimeMs: 600_000 })
    assert.equal(Buffer.from(await arrived.promise).toString(), secret)
  })
})

test('a message to a group takes the same way', { skip }, async () => {
  verifies('R248')
  const [group, invited] = [await alice.groups.create('team'), Promise.withResolvers<void>()]
  using _ = await bob.groups.watch(({ kind }) => kind === 'invited' && invited.resolve())
  await group.invite(bob.id)
  await invited.promise
  const joined = await bob.groups.join('team')
  await acrossTheWire(async (secret) => {
    await group.send('note', utf8Encode(secret))
    const { value } = await joined.messages().next()
    assert.deepEqual([value?.from, value?.payload], [alice.id, utf8Encode(secret)])
  })
})

test('a change of a vault is stamped, proved, sent, merged and stored', { skip }, async () => {
  verifies('R205', 'R248')
  const ours = await alice.vault.open('board')
  await ours.permit(bob.id, [{ may: ['read', 'write'] }])
  const theirs = await bob.vault.join('board')
  await theirs.set('task', 'earlier')
  await eventually(() => ours.get('task') === 'earlier', onAir)
  let value = ''
  await acrossTheWire(async (secret) => {
    value = secret
    await ours.set('task', secret)
    await eventually(() => theirs.get('task') === secret, onAir)
  })
  const [earlier, later] = theirs.history('task').toSorted((a, b) => a.place - b.place)
  assert.deepEqual([earlier?.by, later?.by], [bob.id, alice.id])
  assert.ok(earlier !== undefined && later !== undefined && earlier.atMs <= later.atMs)
  const proof = verifyProof(await theirs.prove('task'))
  assert.ok(proof.ok)
  assert.deepEqual([proof.value.by, proof.value.keptBy], [alice.id, bob.id])

  await Promise.all([alice, bob].map((agent) => agent.close({ drainMs: 0 })))
  await using again = await createAgent({ name: 'bob', home, listen: [] })
  const stored = await again.vault.get('board')
  const { damaged, areEntriesWhole } = await stored.check()
  assert.deepEqual([stored.get('task'), damaged, areEntriesWhole], [value, [], true])
})

test('anonymous mail passes three mixes, each behind a web site', { skip }, async () => {
  verifies('R205', 'R248')
  await using running = new AsyncDisposableStack()
  const agents: NodeAgent[] = []
  for (const name of ['ann', 'ben', 'cem', 'dia', 'eva'])
    agents.push(running.use(await radioAgent(name, [], { ...site, mesh: { isOn: true } })))
  for (const agent of agents)
    for (const other of agents) if (other !== agent) await trust(agent, other)
  const [ann, eva, ...mixes] = agents as [NodeAgent, NodeAgent, ...NodeAgent[]]
  for (const agent of agents.slice(1)) agent.mesh?.join(ann.addresses)
  await eventually(() => agents.every(({ mesh }) => mesh?.members().length === 4), onAir)
  eva.handle('data', () => {})
  const options = { path: 'mix', receipt: 'read' } as const
  assert.equal((await ann.mail.send(eva.id, 'data', utf8Encode('hi'), options)).signer, eva.id)
  assert.ok(mixes.every(({ network }) => (network.mix?.status.forwarded ?? 0) > 0))
  const transports = agents.flatMap((agent) => agent.peers().map(({ transport }) => transport))
  assert.ok(transports.includes('htx') && !transports.includes('tcp'))
})
