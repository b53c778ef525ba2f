import assert from 'node:assert/strict'
import { execFile, spawnSync } from 'node:child_process'
import { createPrivateKey } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { CertifiedSwarm, network } from '@myelin/fixtures/certificates/certified-swarm'
import { MemoryKey } from '@myelin/identity'
import { encodePem, networkUri } from '@myelin/identity/x509'
import { createAgent } from '@myelin/node'
import { verifies } from '@myelin/testkit'

const peer = resolve(import.meta.dirname, 'nnp_peer.py')
const skip = spawnSync('python3', ['--version']).status === 0 ? false : 'no python3 here'
const folder = mkdtempSync(join(tmpdir(), 'myelin-nnp-'))
const pythonNetwork = '99999999-8888-4777-a666-555555555555'

let swarm: CertifiedSwarm
before(async () => {
  swarm = await CertifiedSwarm.open()
})
after(async () => {
  await swarm[Symbol.asyncDispose]()
  rmSync(folder, { recursive: true })
})

/** A certificate for a peer that is no agent of ours: its own Ed25519 key names it. */
async function issue(uuid: string, capabilities: number) {
  const key = MemoryKey.generate('ed25519')
  const issued = await swarm.authority.issue({
    profile: 'agent',
    subject: { commonName: 'python' },
    altNames: [{ kind: 'uri', value: networkUri(uuid) }],
    publicKey: key.publicKey,
    capabilities,
  })
  assert.ok(issued.ok)
  const der = Buffer.from(key.exportPkcs8())
  const secret = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })
  return {
    key: secret.export({ format: 'pem', type: 'pkcs8' }).toString(),
    chain: issued.value.chain.map((one) => encodePem('CERTIFICATE', one)).join(''),
  }
}

test('a peer in Python that speaks only the neural network protocol works with an agent', {
  skip,
}, async () => {
  verifies('R179', 'R178', 'R182')
  const own = await issue(network, 0xff)
  await using agent = await createAgent({
    name: 'alice',
    nnp: { listen: ['/ip4/127.0.0.1/tcp/0/tls'], layers: ['784', '10'] },
    certificates: { admission: 'accept', anchors: swarm.anchors, ...own },
  })
  const heard: unknown[] = []
  agent.handle('forward-data', async ({ payload, from }) => {
    heard.push(payload)
    await agent.network.nnp.send(from, 'backward-data', {
      layer: 1,
      gradients: new Float32Array([0.25]),
    })
  })
  agent.handle('weight-sync', () => assert.fail('its certificate does not allow that'))
  const python = await issue(pythonNetwork, 0x03)
  const [credentials, authority] = [join(folder, 'own.pem'), join(folder, 'authority.pem')]
  writeFileSync(credentials, python.key + python.chain, { mode: 0o600 })
  writeFileSync(authority, swarm.anchors)
  const port = agent.network.nnp.addresses[0]?.split('/')[4] ?? ''
  const { stdout } = await promisify(execFile)('python3', [
    peer,
    port,
    pythonNetwork,
    credentials,
    authority,
  ])
  const lines = stdout.trim().split('\n')
  assert.deepEqual(
    lines.map((line) => JSON.parse(line)),
    [
      ['handshake-ack', 1, [network, 1]],
      ['backward-data', 2, [1, 0.25]],
      // 8: its certificate lacks the capability.
      ['error', 3, [8]],
      // 400: a sequence that did not rise.
      ['error', 4, [400]],
      ['end', null, null],
    ],
  )
  assert.deepEqual(heard, [{ layer: 0, values: new Float32Array([0.5, -1]) }])
  assert.equal(agent.security.log.counts['capabilities-insufficient'], 1)
})

test('an agent without a certificate has no such door, and says what is missing', async () => {
  await using agent = await createAgent({ name: 'alice' })
  assert.throws(() => agent.network.nnp, { code: 'NODE_CERTIFICATE', message: /anchorsFile/ })
  const nnp = { listen: ['/ip4/127.0.0.1/tcp/0/tls'] }
  await assert.rejects(createAgent({ name: 'bob', nnp }), { code: 'NODE_CERTIFICATE' })
})
