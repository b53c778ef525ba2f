import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexDecode, hexEncode } from '@myelin/base'
import {
  addConfidentiality,
  addIntegrity,
  checkIntegrity,
  decodeBundle,
  encodeBundle,
  removeConfidentiality,
} from '../src/index.ts'

const bytes = (hex: string) => hexDecode(hex) ?? new Uint8Array(0)

test('security blocks from several sources are made and opened as in RFC 9173 appendix A.3', () => {
  const head = '9f88070000820282010282028202018202820201820018281a000f4240'
  const age = '85070200004319012c'
  const payload = '5823526561647920746f2067656e657261746520612033322d62797465207061796c6f6164'
  const integrity =
    '850b0300' +
    '00585c8200020101820282030082820105820300828182015820cac6ce8e4c5dae57' +
    '988b757e49a6dd1431dc04763541b2845098265bc817241b81820158203ed614c0d9' +
    '7f49b3633627779aa18a338d212bf3c92b97759d9739cd50725596'
  const confidentiality =
    '850c0401005834' +
    '8101020182028202018382014c5477656c7665313231323132820201820400818182' +
    '0150efa4b5ac0108e3816c5606479801bc04'
  const ciphertext = '58233a09c1e63fe23a7f66a59c7303837241e070b02619fc59c5214a22f08cd70795e73e9a'
  const original = decodeBundle(bytes(`${head}${age}8501010000${payload}ff`))
  assert.ok(original.ok)

  const integrityKey = bytes('1a2b1a2b1a2b1a2b1a2b1a2b1a2b1a2b')
  const contentKey = bytes('71776572747975696f70617364666768')
  const vector = bytes('5477656c7665313231323132')
  const random = {
    fill: <Target extends Uint8Array>(target: Target) => {
      target.set(vector)
      return target
    },
  }
  const signed = addIntegrity(original.value, {
    source: 'ipn:3.0',
    key: integrityKey,
    targets: [0, 2],
    bits: 256,
    scope: 0,
    number: 3,
  })
  const made = addConfidentiality(signed, {
    source: 'ipn:2.1',
    key: contentKey,
    random,
    scope: 0,
    number: 4,
  })
  // The example has the new blocks in front of the old ones.
  const order = [3, 4, 2, 1]
  const blocks = made.blocks.toSorted((a, b) => order.indexOf(a.number) - order.indexOf(b.number))
  const expected = `${head}${integrity}${confidentiality}${age}8501010000${ciphertext}ff`
  assert.equal(hexEncode(encodeBundle({ ...made, blocks })), expected)

  const received = decodeBundle(bytes(expected))
  assert.ok(received.ok)
  const opened = removeConfidentiality(received.value, (source) =>
    source === 'ipn:2.1' ? contentKey : undefined,
  )
  assert.ok(opened.ok)
  const proved = checkIntegrity(opened.value, (source) =>
    source === 'ipn:3.0' ? integrityKey : undefined,
  )
  const byThree = new Map([0, 2].map((number) => [number, 'ipn:3.0']))
  assert.deepEqual(proved, { ok: true, value: byThree })
})
