// Four hospitals train together, and not even the coordinator sees what one of them has learned: it gets only the sum of
// all updates. Each hospital refuses any other kind of training, and checks a receipt for its part in each round.
//
//   node --conditions=@myelin/source examples/learning/hospitals.ts

import { createAgent, type NodeAgent } from 'myelin'
import { silentLogger } from 'myelin/base'
import { memoryStore, systemClock, systemRandom } from 'myelin/base/system'
import { publicKeyOf } from 'myelin/identity'
import { defaultPlan, runSwarmCoordinator, runSwarmWorker, testDigits } from 'myelin/learning'

const names = ['north', 'east', 'south', 'west']
const plan = {
  ...defaultPlan,
  workers: names.length,
  rounds: 3,
  examples: 4_000,
  isPrivate: true,
} as const
const ports = { clock: systemClock, random: systemRandom, logger: silentLogger }
const signerOf = ({ id, security }: NodeAgent) => {
  return { publicKey: publicKeyOf(id), sign: security.sign }
}
let confirmed = 0

await using ministry = await createAgent({ name: 'ministry', listen: ['/ip4/127.0.0.1/tcp/0'] })
const hospitals = names.map(async (name) => {
  const ended = new AbortController()
  await using agent = await createAgent({ name })
  const coordinator = await agent.join(await ministry.invite({ roles: ['worker'] }), {
    roles: ['coordinator'],
  })
  await runSwarmWorker({
    ...ports,
    agent,
    coordinator,
    signal: ended.signal,
    privacy: { signer: signerOf(agent), isRequired: true },
    onEvent: ({ kind }) => {
      if (kind === 'update-confirmed') confirmed += 1
      if (kind === 'training-ended') ended.abort()
    },
  })
})

const { accuracy } = await runSwarmCoordinator({
  ...ports,
  agent: ministry,
  plan,
  test: testDigits(plan),
  store: memoryStore(),
  signal: new AbortController().signal,
  signer: signerOf(ministry),
  onEvent: (event) => {
    if (event.kind === 'round-finished')
      console.log(`round ${event.round}: the sum of ${event.updates} updates`)
  },
})
await Promise.all(hospitals)
console.log(`${confirmed} updates confirmed, accuracy ${(100 * accuracy).toFixed(1)} %`)
