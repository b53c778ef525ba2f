// The rules of Betanet 1.1 beside its transport. The vectors were computed in Python, with cryptography and cbor2,
// for the key of RFC 8032 §7.1, test 1.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import { Ed25519KeyPair } from '@myelin/crypto'
import {
  type AliasEvidence,
  activationMs,
  advanceMessage,
  BootstrapGate,
  betanetAlgorithms,
  betanetPeerId,
  bootstrapTask,
  cappedWeights,
  encodeAlias,
  encodeTransition,
  findSeeds,
  findWork,
  judgeAlias,
  judgeMint,
  judgeVote,
  judgeVoucher,
  mayRedeem,
  PathSet,
  rendezvousIds,
  type SeedSource,
  serviceUrl,
  TransitionGate,
  type Voter,
  voterWeight,
} from '@myelin/privacy/betanet'
import { runTool, SeededRandom, skipWithoutTool, verifies } from '@myelin/testkit'
import { type CborValue, encodeCbor } from '@myelin/wire/cbor'

verifies('R294')

const hex = (text: string) => hexDecode(text) as Uint8Array
const filled = (length: number, byte: number) => new Uint8Array(length).fill(byte)
const key = Ed25519KeyPair.fromSeed(
  hex('9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60'),
)
const keyHash = '21fe31dfa154a261626bf854046fd2271b7bed4b6abe45aa58877ef47f9721b9'
const nowMs = 1_800_000_000_000
const dayMs = 86_400_000

test('OpenSSL knows the algorithms by the same identifiers', {
  skip: skipWithoutTool('openssl'),
}, async () => {
  const { stdout } = await runTool('openssl', ['list', '-objects'])
  for (const [oid, name] of [
    ['2.16.840.1.101.3.4.2.1', 'SHA256'],
    ['1.3.101.110', 'X25519'],
    ['1.3.101.112', 'ED25519'],
  ] as const) {
    assert.match(stdout, new RegExp(`^${name} = .*\\b${oid}$`, 'm'))
    assert.equal(betanetAlgorithms.get(oid)?.replace('-', '').toUpperCase(), name)
  }
})

const transition = {
  previousAs: 0x0001_ff00_0000_0110n,
  nextAs: 0x0002_ff00_0000_0220n,
  seconds: nowMs / 1000,
  flow: filled(8, 1),
  nonce: filled(8, 2),
}
const control = hex(
  'a66254531a6b49d2006353494758407f3ea1e3677b85df4fa15d1c6ed62216f9883612b5486a26c55a8ccad22028b5850a142e86bfd9d2c1aec66d56fbf22b70a8f28cc3845da836f1827335eb0d0164464c4f57480101010101010101654e4f4e4345480202020202020202666e65787441531b0002ff0000000220667072657641531b0001ff0000000110',
)

test('a control message of a tunnel counts once, within five minutes, with its signature', () => {
  assert.deepEqual(encodeTransition(transition, key), control)
  const gate = new TransitionGate({ perSecond: 0, burst: 1_000 })
  const faultOf = (bytes: Uint8Array, atMs = nowMs) => {
    const taken = gate.take(bytes, key.publicKey, atMs)
    return taken.ok ? undefined : taken.fault
  }
  for (const [at, byte] of control.entries())
    assert.ok(faultOf(control.with(at, byte ^ 1)), `byte ${at}`)
  for (const ms of [-300_001, 300_001])
    assert.equal(faultOf(control, nowMs + ms), 'transition_time')
  assert.deepEqual(gate.take(control, key.publicKey, nowMs - 300_000), {
    ok: true,
    value: transition,
  })
  assert.equal(
    faultOf(encodeTransition({ ...transition, flow: filled(8, 3) }, key), nowMs + 300_000),
    undefined,
  )
  assert.equal(
    faultOf(encodeTransition({ ...transition, nonce: filled(8, 3) }, key), nowMs + 300_000),
    'transition_repeated',
  )
})

test('each peer has a rate of control messages', () => {
  const gate = new TransitionGate({ perSecond: 1, burst: 1 })
  const faults = [key.publicKey, key.publicKey, filled(32, 1)].map((peer) =>
    gate.take(filled(1, 0), peer, nowMs),
  )
  assert.deepEqual(
    faults.map((one) => !one.ok && one.fault),
    ['transition_malformed', 'transition_rate', 'transition_malformed'],
  )
})

test('a peer has three disjoint paths, and the next one takes over at once', () => {
  const [paths, first, second] = [new PathSet(), ['a', 'b'], ['c']]
  assert.deepEqual(
    [first, ['b', 'd'], second, ['d'], ['e']].map((path) => paths.add(path)),
    [true, false, true, true, false],
  )
  paths.failed(first, 0)
  assert.equal(paths.current, second)
  paths.answered(first)
  assert.equal(paths.current, first)
  paths.remove(first)
  assert.deepEqual([paths.add(['e']), paths.current], [true, second])
})

test('probes of a lost path back off from a second to a minute, ten seconds apart at least', () => {
  const [paths, path, times] = [new PathSet(), ['a'], [] as number[]]
  paths.add(path)
  paths.failed(path, 0)
  for (let second = 0; second < 200; second += 1) {
    if (paths.nextProbe(second * 1000) === undefined) continue
    times.push(second)
    paths.failed(path, second * 1000)
  }
  assert.deepEqual(times, [1, 11, 21, 31, 47, 79, 139, 199])
})

test('ids of peers, names of services and places to meet have the published values', () => {
  assert.equal(hexEncode(betanetPeerId(key.publicKey)), `1220${keyHash}`)
  assert.equal(serviceUrl(key.publicKey, '/a'), `betanet://${keyHash}/a`)
  const ids = rendezvousIds(filled(32, 3)).map(hexEncode)
  assert.deepEqual(
    [ids.length, ids[0], ids[63]],
    [
      64,
      '4af0086af74064272500b99223566acce9f40785847a70632834a5612aa83421',
      '46ebccd7c1248db45d4db1278ea38c7fd1426263c18129da4bda45974e838299',
    ],
  )
})

test('sources of first peers are asked in their order, until there are five', async () => {
  const asked: string[] = []
  const source = (name: SeedSource, peers: string) => ({
    [name]: async () => {
      asked.push(name)
      if (peers === '') throw new Error('away')
      return [...peers]
    },
  })
  const found = await findSeeds({
    ...source('dns', 'z'),
    ...source('onion', 'cde'),
    ...source('mdns', 'abc'),
    ...source('rendezvous', ''),
  })
  assert.deepEqual([asked, found.join('')], [['rendezvous', 'mdns', 'onion'], 'abcde'])
})

async function knock(door: BootstrapGate, id: number, atMs: number, origin = {}) {
  const { bits, period } = door.challenge(atMs)
  const request = Uint8Array.of(id)
  const work = await findWork(bootstrapTask(request, period), bits, async () => {})
  return door.admit(request, work, { network: `${id}`, autonomousSystem: `${id}`, ...origin }, atMs)
}

test('a bootstrap peer asks for 22 bits of work, and for more while it is nearly full', async () => {
  const strict = new BootstrapGate(100)
  assert.equal(strict.challenge(nowMs).bits, 22)
  assert.equal(
    strict.admit(filled(1, 0), filled(8, 0), { network: '', autonomousSystem: '' }, nowMs),
    'bootstrap_work',
  )
  const [door, bits] = [new BootstrapGate(100, 2), [] as number[]]
  for (const [minute, count] of [96, 100, 95, 47, 0, 0].entries()) {
    for (let id = 0; id < count; id += 1)
      assert.equal(await knock(door, id, minute * 60_000), undefined)
    if (count === 100) assert.equal(await knock(door, 100, minute * 60_000), 'bootstrap_rate')
    bits.push(door.challenge((minute + 1) * 60_000).bits)
  }
  assert.deepEqual(bits, [3, 4, 4, 3, 2, 2])
})

test('one network or autonomous system gets a twentieth of its capacity, and work counts once', async () => {
  for (const origin of [{ network: 'one' }, { autonomousSystem: 'one' }]) {
    const [door, faults] = [new BootstrapGate(40, 2), [] as unknown[]]
    for (const id of [1, 1, 2, 3]) faults.push(await knock(door, id, 0, origin))
    assert.deepEqual(faults, [undefined, 'bootstrap_repeated', undefined, 'bootstrap_rate'])
  }
})

const record =
  'betanet1 pk=d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a seq=7 sig=9nGk1qxltaAreiqn51/p/Q5Quxr3+VEeBXfk400nZuRfhFqAad7g4+nDB9xMgDFaFLtjJQzbAU/XfQbMa2jlDg== exp=1900000000'
const alias = { publicKey: key.publicKey, sequence: 7n, expiresSeconds: 1_900_000_000 }

test('an alias counts with its signature, a higher number, and finality on two chains', () => {
  assert.equal(encodeAlias(key, alias), record)
  const finality = { handshake: { confirmations: 12, ageMs: 3_600_000 }, isFinalOnRavenNames: true }
  const judge = (changes: Partial<AliasEvidence>, text = record) =>
    judgeAlias(text, { finality, nowMs, knownSequence: 6n, ...changes })
  assert.deepEqual(judge({}), alias)
  assert.deepEqual(
    judge({ finality: { isFinalOnFilecoin: true, isFinalOnRavenNames: true } }),
    alias,
  )
  for (const handshake of [
    { confirmations: 11, ageMs: 3_600_000 },
    { confirmations: 12, ageMs: 3_599_999 },
  ])
    assert.equal(judge({ finality: { ...finality, handshake } }), 'alias_not_final')
  assert.equal(judge({ knownSequence: 7n }), 'alias_old')
  assert.equal(judge({ nowMs: 1_900_000_000_000 }), 'alias_expired')
  assert.equal(judge({}, record.replace('seq=7', 'seq=8')), 'alias_signature')
  for (const text of ['', `${record} `, record.replace('seq=7', `seq=${2n ** 64n}`)])
    assert.equal(judge({}, text), 'alias_malformed')
})

test('after 14 days without finality, 67 percent of the weight can advance an alias', () => {
  const message = advanceMessage(record, 5)
  assert.equal(
    hexEncode(message),
    '626e2d6161314764b392a071798352b32e639bd2eeefb97a9e6f497d96659ed1661a37c33d490000000000000005',
  )
  const random = new SeededRandom(1)
  const voters = [34, 33, 32, 1].map((weight) => ({
    weight,
    pair: Ed25519KeyPair.generate(random),
  }))
  const weights = new Map(voters.map(({ pair, weight }) => [hexEncode(pair.publicKey), weight]))
  const isAdvanced = (places: readonly number[], changes = {}) => {
    const pairs = places.map((at) => voters[at]?.pair ?? key)
    const fields = {
      signers: pairs.map((one) => one.publicKey),
      weights: pairs.map(() => 100),
      sigs: pairs.map((one) => one.sign(message)),
    }
    const certificate = encodeCbor(new Map<CborValue, CborValue>(Object.entries(fields)))
    const emergency = { certificate, weights, epoch: 5, stalledMs: 14 * dayMs, ...changes }
    return judgeAlias(record, { finality: {}, emergency, nowMs }) !== 'alias_not_final'
  }
  assert.equal(isAdvanced([0, 1]), true)
  for (const places of [[0, 2], [0, 0], [0, 9], []]) assert.equal(isAdvanced(places), false)
  for (const changes of [
    { stalledMs: 14 * dayMs - 1 },
    { epoch: 6 },
    { certificate: filled(9, 0xff) },
  ])
    assert.equal(isAdvanced([0, 1], changes), false)
})

const mint = {
  signers: [3, 1, 5, 2, 4].map((byte) => filled(32, byte)),
  threshold: 3,
  groupKey: key.publicKey,
}

test('a mint has five signers of which three sign, and announces itself with 22 bits of work', () => {
  const [enough, oneBitShort] = [hex('000000000069b459'), hex('00000000016e9f7d')]
  assert.deepEqual(
    [judgeMint(mint, enough), judgeMint(mint, oneBitShort)],
    [undefined, 'mint_work'],
  )
  assert.equal(
    judgeMint({ ...mint, signers: mint.signers.with(0, filled(32, 1)) }, enough),
    'mint_signers',
  )
  assert.equal(judgeMint({ ...mint, threshold: 2 }, enough), 'mint_threshold')
})

test('a voucher has 128 bytes and the signature of its mint, and 10,000 satoshis can be redeemed', () => {
  const voucher = hex(
    'e1039b308de302656fcdb3c52e970ea1c29bddd2daad74d128270662abd633580909090909090909090909090909090909090909090909090909090909090909c5ddb237fe38d173e5c293b72a6596160a102f6a01cc2eff9ede92b44a6958af593cb39b31cc17b3f3781f16f20ac697a34fae7e611a9f3008880be782f84b00',
  )
  const faults = [voucher, voucher.subarray(64), voucher.with(0, 0), voucher.with(40, 0)].map(
    (one) => judgeVoucher(one, [mint]),
  )
  assert.deepEqual(faults, [undefined, 'voucher_length', 'voucher_mint', 'voucher_signature'])
  assert.deepEqual([9_999, 10_000].map(mayRedeem), [false, true])
})

/** Each has the weight 1. */
function votersOf(count: number, changes: (at: number) => Partial<Voter> = () => ({})): Voter[] {
  return Array.from({ length: count }, (_, at) => ({
    uptimeSeconds: 86_400,
    stakedSatoshis: 0,
    seenMs: nowMs,
    isInFavour: true,
    autonomousSystem: `${at}`,
    organisation: `${at}`,
    domain: `${at % 3}`,
    ...changes(at),
  }))
}

test('the weight of a voter grows with uptime and stake, within the caps of its groups', () => {
  assert.equal(voterWeight({ uptimeSeconds: 7 * 86_400, stakedSatoshis: 99_000 }), 3 + 2)
  assert.equal(voterWeight({ uptimeSeconds: 2 ** 20 * 86_400, stakedSatoshis: 0 }), 16)
  const weightsWith = (group: Partial<Voter>) =>
    cappedWeights(votersOf(10, (at) => (at < 5 ? group : {}))).slice(4, 6)
  assert.deepEqual(
    [weightsWith({ autonomousSystem: 'one' }), weightsWith({ organisation: 'one' })],
    [
      [0.4, 1],
      [0.5, 1],
    ],
  )
})

test('a proposal needs weight, diversity and a whole network, and takes effect after 30 days', () => {
  const health = { pathLosses: [0.019, 0.019], degradation: 0.2 }
  const judge = (changes: (at: number) => Partial<Voter>, own = {}) =>
    judgeVote(votersOf(100, changes), { ...health, ...own }, nowMs)
  assert.deepEqual(
    [67, 66].map((count) => judge((at) => ({ isInFavour: at < count }))),
    [undefined, 'vote_weight'],
  )
  assert.equal(
    judge((at) => (at < 50 ? {} : { isInFavour: false, seenMs: nowMs - 14 * dayMs - 1 })),
    undefined,
  )
  assert.deepEqual(
    [24, 23].map((count) => judge((at) => ({ autonomousSystem: `${at % count}` }))),
    [undefined, 'vote_systems'],
  )
  assert.equal(
    judge((at) => ({ domain: `${at % 2}` })),
    'vote_domains',
  )
  assert.equal(
    judge(() => ({}), { pathLosses: [0, 0.02] }),
    'vote_paths',
  )
  assert.equal(
    judge(() => ({}), { degradation: 0.21 }),
    'vote_partition',
  )
  assert.equal(judgeVote([], health, nowMs), 'vote_weight')
  assert.deepEqual([activationMs(0), activationMs(0, 25 * dayMs)], [30 * dayMs, 32 * dayMs])
})
