// What finds and lets in the agents of a mesh: packets of multicast DNS, which anybody in the network may send, and passes.

import assert from 'node:assert/strict'
import { equalBytes } from '@myelin/base'
import { systemRandom } from '@myelin/base/system'
import { AgentKeys, MeshKey } from '@myelin/identity'
import { decodeDnsSd, encodeAnnouncement, encodeQuestion } from '@myelin/overlay'
import type { FuzzTarget } from '@myelin/testkit'
import { boundsWith, texts } from './bounds.ts'

const key = MeshKey.generate(systemRandom)
const { agent } = AgentKeys.generate(systemRandom)
const nowMs = 1_700_000_000_000

const dnsSd: FuzzTarget = {
  name: 'dns-sd',
  bounds: boundsWith({ inputBytesMax: 9000 }),
  samples: () => {
    const addresses = ['/ip4/192.0.2.1/tcp/4001', '/ip6/2001:db8::1/udp/4001/quic-v1']
    const speaker = { agent, addresses, mark: key.markOf(agent) }
    return [encodeQuestion(), encodeAnnouncement(speaker), encodeAnnouncement(speaker, 0)]
  },
  tokens: [...texts('dnsaddr=/ip4/', 'mesh='), new Uint8Array([0xc0, 12])],
  decode: (input) => {
    const decoded = decodeDnsSd(input)
    if (!decoded.ok) return undefined
    return decoded.value.agents.flatMap(({ addresses }) => addresses).join().length
  },
}

const meshPass: FuzzTarget = {
  name: 'mesh-pass',
  bounds: boundsWith({ inputBytesMax: 512 }),
  samples: () => [
    key.issue(agent, { roles: ['member', 'worker'], expiresMs: nowMs + 1 }),
    key.issue(agent, { roles: [], expiresMs: nowMs + 1 }),
  ],
  cost: 4,
  decode: (input) => {
    const checked = key.check(agent, input, nowMs)
    if (!checked.ok) return undefined
    // The signature is deterministic: whatever else passes is forged.
    assert.ok(equalBytes(input, key.issue(agent, checked.value)), 'forged')
    return input.length
  },
}

export const discoveryTargets: readonly FuzzTarget[] = [dnsSd, meshPass]
