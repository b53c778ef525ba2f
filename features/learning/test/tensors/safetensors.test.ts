import assert from 'node:assert/strict'
import { test } from 'node:test'
import { utf8Encode } from '@myelin/base'
import {
  createNetwork,
  decodeSafetensors,
  encodeSafetensors,
  networkFromFile,
  networkToFile,
  SeededRandom,
} from '@myelin/learning'

/** A file with this header and so many bytes of values. */
function fileOf(header: string, valueBytes: number): Uint8Array {
  const json = utf8Encode(header)
  const bytes = new Uint8Array(8 + json.length + valueBytes)
  new DataView(bytes.buffer).setBigUint64(0, BigInt(json.length), true)
  bytes.set(json, 8)
  return bytes
}

function faultOf(bytes: Uint8Array): string {
  const read = decodeSafetensors(bytes)
  return read.ok ? 'none' : read.fault
}

test('a file has the length of its header, the header, and the values', () => {
  const data = Uint8Array.of(0, 0, 128, 63)
  const bytes = encodeSafetensors({ one: { type: 'F32', shape: [1], data } })
  const header = '{"one":{"dtype":"F32","shape":[1],"data_offsets":[0,4]}}'
  assert.deepEqual([...bytes], [...fileOf(header.padEnd(56), 0), ...data])
  const read = decodeSafetensors(bytes)
  assert.ok(read.ok)
  assert.deepEqual([...(read.value.get('one')?.data ?? [])], [...data])
})

test('files that are cut, overlap or leave gaps are refused by name', () => {
  const tensor = (from: number, to: number, type = 'U8') =>
    `{"dtype":"${type}","shape":[${to - from}],"data_offsets":[${from},${to}]}`
  assert.equal(faultOf(fileOf(`{"a":${tensor(0, 4)}}`, 4)), 'none')
  assert.equal(faultOf(new Uint8Array(7)), 'tensors_truncated')
  assert.equal(faultOf(fileOf(`{"a":${tensor(0, 4)}}`, 3)), 'tensors_truncated')
  assert.equal(faultOf(fileOf(`{"a":${tensor(0, 4)}}`, 5)), 'tensors_place_wrong')
  assert.equal(
    faultOf(fileOf(`{"a":${tensor(0, 4)},"b":${tensor(2, 6)}}`, 6)),
    'tensors_place_wrong',
  )
  assert.equal(faultOf(fileOf(`{"a":${tensor(0, 4, 'F32')}}`, 4)), 'tensors_place_wrong')
  assert.equal(faultOf(fileOf(`{"a":${tensor(0, 4, 'toString')}}`, 4)), 'tensors_type_unknown')
  assert.equal(faultOf(fileOf('{"a":null}', 0)), 'tensors_header_malformed')
  assert.equal(faultOf(fileOf('[]', 0)), 'tensors_header_malformed')
  const endless = new Uint8Array(16).fill(255)
  assert.equal(faultOf(endless), 'tensors_header_malformed')
})

test('a network survives its file', () => {
  const network = createNetwork([6, 5, 4], new SeededRandom(1))
  const read = networkFromFile(networkToFile(network))
  assert.deepEqual(read, { ok: true, value: network })
})

test('a file with other layers is no network of ours', () => {
  const bytes = encodeSafetensors({
    '0.weight': { type: 'F32', shape: [2, 3], data: new Uint8Array(24) },
    '0.bias': { type: 'F32', shape: [3], data: new Uint8Array(12) },
  })
  assert.deepEqual(networkFromFile(bytes), { ok: false, fault: 'network_layers_wrong' })
})
