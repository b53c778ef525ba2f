import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import { decodeCaller, decodeProxyStart } from '../src/tcp/proxy-header.ts'

const bytes = (hex: string) => Uint8Array.from(Buffer.from(hex.replaceAll(' ', ''), 'hex'))
const signature = '0d0a0d0a000d0a515549540a'

function read(hex: string) {
  const header = bytes(hex)
  const start = decodeProxyStart(header.subarray(0, 16))
  if (!start.ok) return start.fault
  assert.equal(start.value.length, header.length - 16)
  const caller = decodeCaller(start.value, header.subarray(16))
  return caller.ok ? caller.value : caller.fault
}

test('the header names who calls, over IPv4 and IPv6, before the fields of the balancer', () => {
  const four = 'c0000201 c6336407 d431 01bb'
  assert.deepEqual(read(`${signature} 21 11 000c ${four}`), { host: '192.0.2.1', port: 54_321 })
  assert.deepEqual(read(`${signature} 21 11 0010 ${four} 04000100`), {
    host: '192.0.2.1',
    port: 54_321,
  })
  const six = `20010db8${'00'.repeat(11)}01 ${'00'.repeat(15)}01 0050 01bb`
  assert.deepEqual(read(`${signature} 21 21 0024 ${six}`), { host: '2001:db8::1', port: 80 })
})

test('a balancer that asks for itself names nobody', () => {
  assert.equal(read(`${signature} 20 00 0000`), undefined)
})

test('what is no such header is refused by name', () => {
  assert.equal(read(`${'50524f5859205443'}${'00'.repeat(8)}`), 'proxy_signature')
  assert.equal(read(`${signature} 11 11 000c ${'00'.repeat(12)}`), 'proxy_command')
  assert.equal(read(`${signature} 21 31 0000`), 'proxy_family')
  assert.equal(read(`${signature} 21 11 0004 c0000201`), 'proxy_length')
  assert.equal(read(`${signature} 21 11 000a ${'00'.repeat(10)}`), 'proxy_length')
  const start = decodeProxyStart(bytes(`${signature} 21 11 ffff`))
  assert.deepEqual(start, { ok: false, fault: 'proxy_length' })
})

test('no bytes make the reader throw', async () => {
  const start = fc.uint8Array({ maxLength: 20 })
  await fc.assert(
    fc.property(start, fc.uint8Array({ maxLength: 64 }), fc.nat(255), (head, fields, family) => {
      decodeProxyStart(head)
      decodeCaller({ command: 'proxy', family, length: fields.length }, fields)
    }),
  )
})
