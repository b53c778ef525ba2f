import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import {
  type AltName,
  altNames,
  authority,
  day,
  extension,
  type Holder,
  type MakeOptions,
  make,
  now,
  purposes,
  usage,
} from '@myelin/fixtures/certificates/certificate-maker'
import { verifies } from '@myelin/testkit'
import { AgentKeys } from '../src/agent-key.ts'
import { keyPurposeOids, myelinOids } from '../src/der/oids.ts'
import { MemoryKey } from '../src/keys/memory-key.ts'
import type { KeyAlgorithm } from '../src/keys/signing-key.ts'
import { encodeAgentBinding } from '../src/x509/certificate/agent-binding.ts'
import { encodeCapabilities } from '../src/x509/certificate/capability-extension.ts'
import {
  CertificateVerifier,
  type CertificateVerifierOptions,
  type VerifyOptions,
} from '../src/x509/path/certificate-verifier.ts'

const clock = { wallMs: () => now }
const oids = myelinOids()
const uri = 'spiffe://example.org/net/3f2504e0-4f89-11d3-9a0c-0305e82c3301/agent/lab-7'
const capabilities = (mask: number) => extension(oids.capabilities, encodeCapabilities(mask))

interface Swarm {
  readonly root: Holder
  readonly intermediate: Holder
  readonly agent: AgentKeys
  leaf(options?: LeafOptions): Promise<Holder>
}

interface LeafOptions extends Partial<MakeOptions> {
  readonly mask?: number
  readonly names?: readonly AltName[]
  readonly uses?: readonly string[]
}

async function swarm({
  algorithm = 'ecdsa-p256',
  ceiling = 0x0f,
}: {
  algorithm?: KeyAlgorithm
  ceiling?: number
} = {}): Promise<Swarm> {
  const root = await make({ commonName: 'root', algorithm, extensions: authority() })
  const intermediate = await make({
    commonName: 'region',
    algorithm,
    issuer: root,
    extensions: [...authority(0), capabilities(ceiling)],
  })
  const agent = AgentKeys.generate(systemRandom)
  const leaf = async (options: LeafOptions = {}) => {
    const key = options.key ?? MemoryKey.generate(algorithm)
    const { mask = 0x3c, names = [['uri', uri]], uses = [oids.networkAuth] } = options
    return make({
      commonName: 'lab-7',
      organization: 'Example Labs',
      issuer: intermediate,
      key,
      ...options,
      extensions: [
        usage('digitalSignature'),
        purposes(...uses),
        altNames(...names),
        capabilities(mask),
        extension(oids.agentBinding, await encodeAgentBinding(agent, key.publicKey)),
        ...(options.extensions ?? []),
      ],
    })
  }
  return { root, intermediate, agent, leaf }
}

function outcome(
  holders: readonly Holder[],
  { root, ...options }: Partial<CertificateVerifierOptions> & { readonly root: Holder },
  how?: VerifyOptions,
): string {
  const anchors = [root.certificate.encoded]
  const verifier = new CertificateVerifier({ clock, anchors, ...options })
  const result = verifier.verify(
    holders.map(({ certificate }) => certificate.encoded),
    how,
  )
  return result.ok ? 'verified' : result.fault
}

for (const algorithm of ['ecdsa-p256', 'ecdsa-p384', 'ed25519', 'ml-dsa-65', 'rsa-2048'] as const) {
  test(`an agent's chain of ${algorithm} keys is verified, and says who may do what`, async () => {
    verifies('R169', 'R198')
    const { root, intermediate, agent, leaf } = await swarm({ algorithm })
    const holder = await leaf()
    const verifier = new CertificateVerifier({ clock, anchors: [root.certificate.encoded] })
    const chain = [holder, intermediate].map(({ certificate }) => certificate.encoded)
    const result = verifier.verify(chain)
    assert.ok(result.ok, result.ok ? '' : result.fault)
    const { value } = result
    assert.equal(value.agent, agent.agent)
    // 0x3c of the leaf under the ceiling 0x0f.
    assert.equal(value.capabilities, 0x0c)
    assert.equal(value.uri, uri)
    assert.equal(value.network, '3f2504e0-4f89-11d3-9a0c-0305e82c3301')
    assert.equal(value.organization, 'Example Labs')
    assert.equal(value.commonName, 'lab-7')
    assert.equal(value.path.length, 3)
    assert.equal(value.expiresMs, now + 30 * day)
    const again = verifier.verify(chain)
    assert.equal(again.ok && again.value, value)
  })
}

test('a chain that does not hold is refused with its reason', async () => {
  verifies('R169')
  const { root, intermediate, leaf } = await swarm()
  const good = await leaf()
  assert.equal(outcome([good, intermediate], { root }), 'verified')
  assert.equal(outcome([good], { root }), 'issuer_unknown')
  assert.equal(outcome([], { root }), 'chain_length')
  const known = { root, intermediates: [intermediate.certificate.encoded] }
  assert.equal(outcome([good], known), 'verified')

  const late = await leaf({ notAfterMs: now - 1000 })
  assert.equal(outcome([late, intermediate], { root }), 'certificate_expired')
  const early = await leaf({ notBeforeMs: now + 1000 })
  assert.equal(outcome([early, intermediate], { root }), 'certificate_not_yet_valid')

  const forged = await leaf({ issuer: { ...intermediate, key: MemoryKey.generate('ecdsa-p256') } })
  assert.equal(outcome([forged, intermediate], { root }), 'signature_invalid')

  // A leaf that issues: its own certificate has no right to.
  const child = await leaf({ issuer: good })
  assert.equal(outcome([child, good, intermediate], { root }), 'issuer_not_authority')
  // One that says nothing at all of what it may do.
  const silent = await make({ commonName: 'silent', issuer: intermediate })
  const ofSilent = await leaf({ issuer: silent })
  assert.equal(outcome([ofSilent, silent, intermediate], { root }), 'issuer_not_authority')
  // An authority below one with path length 0.
  const deeper = await make({
    commonName: 'ward',
    issuer: intermediate,
    extensions: [...authority(), capabilities(0xff)],
  })
  const deep = await leaf({ issuer: deeper })
  assert.equal(outcome([deep, deeper, intermediate], { root }), 'path_length')

  const critical = await leaf({ extensions: [extension('1.2.3.4', new Uint8Array(1), true)] })
  assert.equal(outcome([critical, intermediate], { root }), 'critical_extension')
})

test('an agent has one URI, capabilities and a binding, and is no authority', async () => {
  verifies('R171', 'R173', 'R177')
  const { root, intermediate, leaf } = await swarm()
  const check = async (options: LeafOptions, policy = {}) =>
    outcome([await leaf(options), intermediate], { root, policy })
  assert.equal(await check({ names: [['dns', 'a.example']] }), 'subject_uri_count')
  assert.equal(
    await check({
      names: [
        ['uri', uri],
        ['uri', 'spiffe://example.org/other'],
      ],
    }),
    'subject_uri_count',
  )
  assert.equal(await check({ names: [['uri', 'https://example.org/']] }), 'subject_uri_form')
  const network = '3f2504e0-4f89-11d3-9a0c-0305e82c3301'
  assert.equal(await check({ names: [['uri', `urn:uuid:${network}`]] }, { network }), 'verified')
  assert.equal(await check({}, { network }), 'verified')
  assert.equal(await check({}, { network: network.replace('3f', '4f') }), 'network_mismatch')
  assert.equal(await check({}, { trustDomain: 'example.org' }), 'verified')
  assert.equal(await check({}, { trustDomain: 'example.com' }), 'trust_domain_mismatch')
  assert.equal(await check({}, { organizations: ['Other', 'Example Labs'] }), 'verified')
  assert.equal(await check({}, { organizations: ['Other'] }), 'organization_not_allowed')

  const signer = [usage('keyCertSign'), ...authority().slice(0, 1), altNames(['uri', uri])]
  const office = await make({ commonName: 'office', issuer: root, extensions: signer })
  assert.equal(outcome([office], { root }), 'subject_is_authority')

  const bare = await make({
    commonName: 'a',
    issuer: intermediate,
    extensions: [altNames(['uri', uri])],
  })
  assert.equal(outcome([bare, intermediate], { root }), 'capabilities_missing')
  const short = await make({
    commonName: 'a',
    issuer: intermediate,
    extensions: [
      altNames(['uri', uri]),
      extension(oids.capabilities, hexDecode('000077') as Uint8Array),
    ],
  })
  assert.equal(outcome([short, intermediate], { root }), 'capabilities_malformed')
})

test('an authority between without a capability mask passes on nothing', async () => {
  const { root, leaf } = await swarm()
  const silent = await make({ commonName: 'silent', issuer: root, extensions: authority() })
  const holder = await leaf({ issuer: silent })
  assert.equal(outcome([holder, silent], { root }), 'capabilities_missing')
})

test('what a certificate is used for must be among its purposes', async () => {
  const { root, intermediate, leaf } = await swarm()
  const { clientAuth, serverAuth } = keyPurposeOids
  const client = [await leaf({ uses: [clientAuth] }), intermediate]
  assert.equal(outcome(client, { root }, { purpose: 'client' }), 'verified')
  assert.equal(outcome(client, { root }, { purpose: 'server' }), 'certificate_purpose')
  assert.equal(outcome(client, { root }, { purpose: 'session' }), 'certificate_purpose')
  const both = [await leaf({ uses: [clientAuth, serverAuth] }), intermediate]
  assert.equal(outcome(both, { root }, { purpose: 'session' }), 'verified')
  // An authority for clients passes on no more than that.
  const limited = await make({
    commonName: 'clients',
    issuer: root,
    extensions: [...authority(0), capabilities(0xff), purposes(clientAuth)],
  })
  const below = [await leaf({ uses: [clientAuth, serverAuth], issuer: limited }), limited]
  assert.equal(outcome(below, { root }, { purpose: 'client' }), 'verified')
  assert.equal(outcome(below, { root }, { purpose: 'server' }), 'certificate_purpose')
})

test('a result for one purpose is none for another', async () => {
  const { root, intermediate, leaf } = await swarm()
  const holder = await leaf({ uses: [keyPurposeOids.clientAuth] })
  const verifier = new CertificateVerifier({ clock, anchors: [root.certificate.encoded] })
  const chain = [holder, intermediate].map(({ certificate }) => certificate.encoded)
  assert.ok(verifier.verify(chain, { purpose: 'client' }).ok)
  const asServer = verifier.verify(chain, { purpose: 'server' })
  assert.deepEqual(asServer, { ok: false, fault: 'certificate_purpose' })
})

test('an authority that is genuine under one root is not so under another of the same name', async () => {
  const { root, intermediate, leaf } = await swarm()
  const twin = await make({ commonName: 'root', extensions: authority() })
  const chain = [await leaf(), intermediate]
  assert.equal(outcome(chain, { root }), 'verified')
  assert.equal(outcome(chain, { root: twin }), 'signature_invalid')
})

test('distrust and new anchors count at once, and watchers hear of them', async () => {
  const { root, intermediate, leaf } = await swarm()
  const other = await make({ commonName: 'other', extensions: authority() })
  const chain = [await leaf(), intermediate].map(({ certificate }) => certificate.encoded)
  const verifier = new CertificateVerifier({ clock, anchors: [root.certificate.encoded] })
  const epochs: number[] = []
  using _watch = verifier.watch((epoch) => epochs.push(epoch))
  assert.ok(verifier.verify(chain).ok)
  verifier.updateAnchors([other.certificate.encoded])
  assert.deepEqual(verifier.verify(chain), { ok: false, fault: 'issuer_unknown' })
  verifier.updateAnchors([root.certificate.encoded])
  assert.ok(verifier.verify(chain).ok)
  verifier.distrust(intermediate.certificate.encoded)
  assert.deepEqual(verifier.verify(chain), { ok: false, fault: 'issuer_distrusted' })
  assert.deepEqual(epochs, [1, 2, 3])
  assert.equal(verifier.epoch, 3)
  assert.throws(() => verifier.updateAnchors([new Uint8Array(3)]), /certificate_malformed/)
})

test('a result that is kept ends with the certificate', async () => {
  verifies('R197')
  const { root, intermediate, leaf } = await swarm()
  const holder = await leaf({ notAfterMs: now + 10_000 })
  let nowMs = now
  const anchors = [root.certificate.encoded]
  const verifier = new CertificateVerifier({ clock: { wallMs: () => nowMs }, anchors })
  const chain = [holder, intermediate].map(({ certificate }) => certificate.encoded)
  assert.ok(verifier.verify(chain).ok)
  nowMs += 11_000
  assert.deepEqual(verifier.verify(chain), { ok: false, fault: 'certificate_expired' })
  nowMs = now - 2 * day
  assert.deepEqual(verifier.verify(chain), { ok: false, fault: 'certificate_not_yet_valid' })
})

test('a web of cross signatures is given up, and a path through it is found where there is one', async () => {
  const root = await make({ commonName: 'root', extensions: authority() })
  const keys = Array.from({ length: 6 }, () => MemoryKey.generate('ed25519'))
  // Three certificates of each layer's one key: 3^5 ways up, none of which ends at an anchor.
  let above = await make({
    commonName: 'layer 5',
    key: keys[5] as MemoryKey,
    issuer: root,
    extensions: authority(),
  })
  const top = above
  const web: Holder[] = []
  for (let layer = 4; layer >= 0; layer -= 1) {
    const key = keys[layer] as MemoryKey
    const parts = { commonName: `layer ${layer}`, key, issuer: above, extensions: authority() }
    const layerOf = [await make(parts), await make(parts), await make(parts)]
    web.push(...layerOf)
    above = layerOf[0] as Holder
  }
  const leaf = await make({ commonName: 'leaf', issuer: above })
  const policy = { profile: 'plain' } as const
  const how = { purpose: 'any' } as const
  assert.equal(outcome([leaf, ...web], { root, policy }, how), 'path_too_complex')
  const intermediates = [top.certificate.encoded]
  assert.equal(outcome([leaf, ...web], { root, policy, intermediates }, how), 'verified')
})

test('what is verified does not change with the buffer that it came in', async () => {
  const { root, intermediate, leaf } = await swarm()
  const verifier = new CertificateVerifier({ clock, anchors: [root.certificate.encoded] })
  const received = [await leaf(), intermediate].map(({ certificate }) =>
    certificate.encoded.slice(),
  )
  const result = verifier.verify(received)
  for (const bytes of received) bytes.fill(0)
  assert.ok(result.ok)
  assert.notEqual(result.value.leaf.encoded[0], 0)
})
