// The only worker of a training has a budget that lasts for two of its four rounds.

import { createAgent } from 'myelin'
import { silentLogger } from 'myelin/base'
import { memoryStore, systemClock, systemRandom } from 'myelin/base/system'
import { publicKeyOf } from 'myelin/identity'
import { noiseFor, runModelCoordinator, runModelWorker } from 'myelin/learning'

await using coordinator = await createAgent({ listen: ['/ip4/127.0.0.1/tcp/0'] })
await using agent = await createAgent()
await agent.join(await coordinator.invite({ roles: ['worker'] }), { roles: ['coordinator'] })
const { signal } = new AbortController()
const parts = { clock: systemClock, random: systemRandom, logger: silentLogger, signal }
const noise = noiseFor({ rate: 1, steps: 4 }, { epsilon: 8, delta: 1e-5 })
let rounds = 0
const [training] = await Promise.allSettled([
  runModelCoordinator({
    ...parts,
    agent: coordinator,
    store: memoryStore(),
    model: { shapes: new Map([['w', [1]]]), weights: new Float32Array(1) },
    plan: { workers: 1, rounds: 4, privacy: { epsilon: 8, clip: 1, noise } },
    onEvent: ({ kind, round }) => {
      if (kind === 'model-measured') rounds = round
    },
  }),
  runModelWorker({
    ...parts,
    agent,
    coordinator: coordinator.id,
    signer: { publicKey: publicKeyOf(agent.id), sign: agent.security.sign },
    epsilon: 6,
    train: ({ model }) => ({ model, examples: 1 }),
  }),
])
console.log(training.reason?.code, 'after', rounds, 'rounds')
console.error(training.reason?.message)
