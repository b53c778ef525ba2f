// A worker proves a measurement that is out of range to the two servers of a training.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { FabricError } from '@myelin/fabric'
import { signerOf, unwrap } from '@myelin/fixtures/learning/cohort'
import { AgentKeys } from '@myelin/identity'
import { SeededRandom } from '@myelin/testkit'
import type { Coordination, NeuralUpdate } from '@myelin/wire'
import { type HalvedUpdatesParts, halvedUpdates } from '../../src/digits/halved-updates.ts'
import { swarmModel } from '../../src/digits/plan.ts'
import { BitEncoding } from '../../src/prio3/bit-encoding.ts'
import { halvedEncoding, keyMessage } from '../../src/two-servers/messages.ts'
import { SecondServer } from '../../src/two-servers/second-server.ts'
import { answer } from '../../src/two-servers/second-server-loop.ts'
import { protectChange } from '../../src/two-servers/upload.ts'

test('an update out of range fails its proof, and the round has only the others', async (t) => {
  const random = new SeededRandom('invalid measurement')
  const keys = AgentKeys.generate(random)
  using server = new SecondServer(random)
  const metadata = keyMessage.encode(await server.key(signerOf(keys)))
  const request = async (_to: string, _type: string, asked: Coordination) => {
    try {
      return { payload: { body: answer(server, asked) } }
    } catch (error) {
      throw new FabricError('FABRIC_HANDLER_REFUSED', String(error))
    }
  }
  const round = await halvedUpdates(new Float32Array(2), {
    agent: { request } as unknown as HalvedUpdatesParts['agent'],
    coordinator: { workers: [{ agent: keys.agent, metadata, registeredMs: 0 }] },
    random,
    signal: t.signal,
  })
  const change = Float32Array.of(0.15, -0.15)
  const upload = async () => {
    const data = await protectChange(change, String(round.parameters?.upload), { random })
    return await round.read({ model: swarmModel, encoding: halvedEncoding, data } as NeuralUpdate)
  }
  for (let worker = 0; worker < 3; worker += 1) unwrap(await upload()).count()
  // The dishonest worker writes 2 for a bit. Its shares and seeds agree, so only the proof shows it.
  const { encode } = BitEncoding.prototype
  t.mock.method(BitEncoding.prototype, 'encode', function (this: BitEncoding, numbers: number[]) {
    return encode.call(this, numbers).with(0, 2)
  })
  const invalid = await upload()
  assert.match(invalid.ok ? 'accepted' : invalid.fault, /report_out_of_range/)
  assert.deepEqual(await round.finish(), change)
})
