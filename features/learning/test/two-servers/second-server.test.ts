import assert from 'node:assert/strict'
import { test } from 'node:test'
import { base64Encode, type Result } from '@myelin/base'
import { signerOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import { SeededRandom } from '@myelin/testkit'
import {
  offerMessage,
  sumsOf,
  type UploadCheck,
  uploadMessage,
} from '../../src/two-servers/messages.ts'
import { SecondServer } from '../../src/two-servers/second-server.ts'
import { protectChange } from '../../src/two-servers/upload.ts'

const random = new SeededRandom('second server')
const change = Float32Array.of(0.15, -0.15, 0.05)
const terms = { id: new Uint8Array(32).fill(1), values: change.length, range: 0.15 }
const owner = AgentKeys.generate(random)

async function started() {
  const server = new SecondServer(random)
  const key = await server.key(signerOf(owner))
  const offer = base64Encode(offerMessage.encode({ ...terms, ...key }))
  return { server, key, offer, verifyKey: unwrap(server.begin(terms)) }
}

/** What the first server makes of an upload. */
function checked(sent: Uint8Array, verifyKey: Uint8Array) {
  const { share, ...upload } = unwrap(uploadMessage.decode(sent))
  const own = unwrap(sumsOf(terms).check(0, verifyKey, { ...upload, inputShare: share }))
  const question: UploadCheck = { ...upload, id: terms.id, verifier: own.verifier }
  return { question, state: own.state }
}

const faultOf = (result: Result<unknown, string>) => (result.ok ? 'none' : result.fault)

test('two servers add up changes of which each has only one half', async () => {
  const { server, offer, verifyKey } = await started()
  const shares: (readonly bigint[])[] = []
  const nonces: Uint8Array[] = []
  for (let worker = 0; worker < 3; worker += 1) {
    const { question, state } = checked(await protectChange(change, offer, { random }), verifyKey)
    const combined = unwrap(server.check(question))
    assert.equal(faultOf(server.check(question)), 'upload_repeated')
    shares.push(unwrap(sumsOf(terms).accept(state, combined)))
    nonces.push(question.nonce)
    // With fewer uploads, the sum would say too much about each.
    if (worker < 2) assert.equal(faultOf(server.total(terms.id, nonces)), 'uploads_too_few')
  }
  const sums = sumsOf(terms)
  const total = unwrap(sums.total([sums.sum(shares), unwrap(server.total(terms.id, nonces))]))
  // The ends of the range are the levels 0 and 3, and 0.05 is exactly level 2.
  assert.deepEqual(total, [9, 0, 6])
  assert.equal(faultOf(server.total(terms.id, nonces)), 'round_unknown')
})

test('the second server gives no sum of uploads that it has not seen, or of another round', async () => {
  const { server, offer, verifyKey } = await started()
  const uploads = await Promise.all([0, 1, 2].map(() => protectChange(change, offer, { random })))
  const nonces = uploads.map((upload) => {
    const { question } = checked(upload, verifyKey)
    unwrap(server.check(question))
    return question.nonce
  })
  const unseen = [...nonces, new Uint8Array(16)]
  assert.equal(faultOf(server.total(terms.id, unseen)), 'uploads_too_few')
  assert.equal(
    faultOf(server.total(terms.id, [nonces[0]!, nonces[0]!, nonces[0]!])),
    'uploads_too_few',
  )
  const other = { ...terms, id: new Uint8Array(32).fill(2) }
  unwrap(server.begin(other))
  assert.equal(faultOf(server.total(terms.id, nonces)), 'round_unknown')
  const { question } = checked(await protectChange(change, offer, { random }), verifyKey)
  assert.equal(faultOf(server.check({ ...question, id: other.id })), 'share_not_readable')
})

test('a worker splits its update only for a second server that it accepts', async () => {
  const { key, offer } = await started()
  const secondServer = AgentKeys.generate(random).agent
  await assert.rejects(
    protectChange(change, offer, { random, secondServer }),
    /its second server is/,
  )
  assert.ok((await protectChange(change, offer, { random, secondServer: owner.agent })).length > 0)
  const forged = { ...terms, ...key, signature: new Uint8Array(64) }
  for (const wrong of ['', 'AAAA', base64Encode(offerMessage.encode(forged))])
    await assert.rejects(protectChange(change, wrong, { random }), {
      code: 'LEARNING_TASK_INVALID',
    })
})
