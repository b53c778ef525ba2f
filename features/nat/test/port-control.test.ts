// The packets of RFC 6887, §7 and §11.1. None leaves the test.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { hexEncode, type Random } from '@myelin/base'
import { VirtualClock } from '@myelin/testkit'
import { type DatagramSocket, udpAddress } from '@myelin/transport'
import { PortControl } from '../../../features/nat/src/port-control.ts'

const [nonce, ipv4] = ['07'.repeat(12), `${'00'.repeat(10)}ffff`]
const request = `02010000 00000078 ${ipv4}c0000202 ${nonce} 11000000 0fa0 0fa0 ${ipv4}00000000`
const granted = `02810000 00000078 00000001 ${'00'.repeat(12)} ${nonce} 11000000 0fa0 1388 ${ipv4}cb007109`
const outer = udpAddress('203.0.113.9', 5000)

for (const [what, answer, requests, address, port = 5351] of [
  ['a grant', granted, 1, outer],
  ['a grant with an option', `${granted} 80000000`, 1, outer],
  ['a refusal', granted.replace('02810000', '02810002'), 1],
  ['an address of IPv6', granted.replace('ffff', '0000'), 1],
  ['its own request', request, 3],
  ['another nonce', granted.replace('0707', '0708'), 3],
  ['a grant for TCP', granted.replace('11000000', '06000000'), 3],
  ['a grant for another port', granted.replace('0fa0', '0fa1'), 3],
  ['a cut grant', granted.slice(0, -2), 3],
  ['a grant from another port', granted, 3, undefined, 5350],
] as const)
  test(`port control ${requests === 1 ? 'ends at' : 'ignores'} ${what}`, {
    tags: ['slow'],
  }, async () => {
    const [clock, sent] = [new VirtualClock(), [] as string[]]
    const socket: Partial<DatagramSocket> = {
      attach: ({ message }) =>
        message(Buffer.from(answer.replaceAll(' ', ''), 'hex'), udpAddress('192.0.2.1', port)),
      send: (bytes) => sent.push(hexEncode(bytes)) > 0,
      close: async () => void sent.push('closed'),
    }
    const control = new PortControl(clock, { fill: (bytes: Uint8Array) => bytes.fill(7) } as Random)
    const mapped = control.map(
      socket as DatagramSocket,
      { host: '192.0.2.1', ownHost: '192.0.2.2' },
      4000,
    )
    await clock.advance(700)
    assert.equal(await mapped, address)
    assert.deepEqual(sent, [...Array(requests).fill(request.replaceAll(' ', '')), 'closed'])
  })
