// Running agents with and without a TPM, at an agent that keeps a role for attested ones.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { type AttestationPolicy, AuthorityServer, attestationOf } from '@myelin/authority'
import { memoryStore, systemRandom } from '@myelin/base/system'
import { CertifiedSwarm } from '@myelin/fixtures/certificates/certified-swarm'
import { network, testAuthority } from '@myelin/fixtures/certificates/test-authority'
import { tpmMissing } from '@myelin/fixtures/keys/software-tpm'
import { certifiedTpm, freshTpm } from '@myelin/fixtures/keys/stand-ins'
import { AgentKeys, MemoryKey, saveAgentKeys } from '@myelin/identity'
import { decodeCertificate, encodeAgentBinding, encodePem, networkUri } from '@myelin/identity/x509'
import { createAgent, type NodeAgent } from '@myelin/node'
import { eventually, skipWithoutTool, verifies } from '@myelin/testkit'
import { jsonType } from '@myelin/wire'

const host = '127.0.0.1'
const skip = skipWithoutTool('openssl') || tpmMissing
const listen = [`/ip4/${host}/tcp/0`]

test('only an attested agent gets the role, and it renews by itself', { skip }, async () => {
  verifies('R203')
  const tpm = await certifiedTpm()
  using authority = await testAuthority({ network }, { capabilities: 0xff })
  const names = [{ kind: 'ip', value: Uint8Array.of(127, 0, 0, 1) }] as const
  const place = { host, port: 0 }
  await using server = await AuthorityServer.start({
    authority,
    http: place,
    https: { ...place, names },
  })
  const enrol = async (agent: NodeAgent, attested?: AttestationPolicy, lifetimeMs?: number) => {
    const altNames = [{ kind: 'uri', value: networkUri(network) }] as const
    const subject = { commonName: agent.name }
    const grant = { profile: 'agent', subject, altNames, capabilities: 0xff, lifetimeMs } as const
    const url = `https://${host}:${server.ports[1]}`
    const token = await authority.tokens.create({ grant, url, attested })
    await agent.security.certificates.enrol(token.ok ? token.value.text : assert.fail())
  }
  const certificates = { admission: 'accept', revocation: 'off' } as const
  await using vault = await createAgent({
    name: 'vault',
    listen,
    certificates: { ...certificates, roles: ['observer', 'member'], attestedRoles: ['member'] },
  })
  await using sealed = await createAgent({
    name: 'sealed',
    certificates: { ...certificates, evidenceTcti: tpm.tcti },
  })
  await using plain = await createAgent({ name: 'plain', certificates })
  await using byHand = await createAgent({ name: 'by-hand', certificates })
  const policy = { kind: 'tpm', measurements: [freshTpm], roots: [tpm.root] } as const
  await enrol(sealed, policy)
  for (const agent of [vault, plain, byHand]) await enrol(agent)
  await vault.trust.add({ agent: byHand.id, roles: ['member'], source: 'manual', addedMs: 0 })
  for (const { types } of [vault, sealed, plain, byHand])
    types.register(jsonType({ name: 'secret' }))
  vault.handle('secret', () => 'opened')
  for (const agent of [sealed, plain, byHand]) await agent.connect(vault.addresses[0] ?? '')
  assert.equal((await sealed.request(vault.id, 'secret', {})).payload, 'opened')
  for (const agent of [plain, byHand])
    await assert.rejects(agent.request(vault.id, 'secret', {}), { code: 'FABRIC_FORBIDDEN' })

  await enrol(sealed, policy, 20_000)
  const issued = () => authority.validCertificatesOf('sealed')
  await eventually(() => issued().length >= 3)
  const renewed = decodeCertificate(issued()[0]?.certificate ?? assert.fail())
  assert.equal(renewed.ok && attestationOf(renewed.value)?.measurement, freshTpm)
})

test('roles for attested agents are refused where certificates are ignored', async () => {
  await assert.rejects(
    createAgent({ certificates: { attestedRoles: ['member'] } }),
    /attestedRoles/,
  )
})

test('in the neural network protocol, the certificate that is shown decides', async () => {
  await using swarm = await CertifiedSwarm.open()
  const { agent: vault } = await swarm.agent('vault', {
    hasKey: true,
    nnp: { listen: [`/ip4/${host}/tcp/0/tls`], layers: ['0', '1'] },
    certificates: { roles: ['observer', 'member'], attestedRoles: ['member'] },
  })
  const heard: number[] = []
  vault.handle('forward-data', ({ payload }) => void heard.push(Object(payload).layer))
  const [store, keys] = [memoryStore(), AgentKeys.generate(systemRandom)]
  await saveAgentKeys(keys, { store, random: systemRandom })
  const start = async (isAttested: boolean) => {
    const key = MemoryKey.generate('ecdsa-p256')
    const attestation = { kind: 'tpm', measurement: freshTpm, policy: freshTpm, weaknesses: [] }
    const issued = await swarm.authority.issue({
      profile: 'agent',
      subject: { commonName: 'lab' },
      capabilities: 0xff,
      altNames: [{ kind: 'uri', value: networkUri(network) }],
      publicKey: key.publicKey,
      agentBinding: await encodeAgentBinding(keys, key.publicKey),
      attestation: isAttested ? attestation : undefined,
    })
    assert.ok(issued.ok)
    const chain = issued.value.chain.map((one) => encodePem('CERTIFICATE', one)).join('')
    const own = { chain, key: encodePem('PRIVATE KEY', key.exportPkcs8()) }
    return await createAgent({
      store,
      certificates: { admission: 'accept', anchors: swarm.anchors, ...own },
    })
  }
  const refusals = () => Object.values(vault.security.log.counts).reduce((sum, one) => sum + one, 0)
  const say = async ({ network: { nnp } }: NodeAgent, layer: number) => {
    await nnp.connect(vault.network.nnp.addresses[0] ?? '')
    const before = refusals()
    await nnp.send(vault.id, 'forward-data', { layer, values: Float32Array.of(1) })
    await eventually(() => heard.includes(layer) || refusals() > before)
  }
  {
    await using attested = await start(true)
    await say(attested, 0)
    // A session leaves the attested certificate with the vault.
    await attested.connect(vault.addresses[0] ?? '')
  }
  await using plain = await start(false)
  await say(plain, 1)
  assert.deepEqual(heard, [0])
})

test('a misspelt role for attested agents is refused', async () => {
  const certificates = { admission: 'accept', attestedRoles: ['membre'] } as const
  await assert.rejects(createAgent({ certificates }), /attestedRoles.*membre/)
})
