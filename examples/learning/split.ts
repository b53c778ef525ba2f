// Split learning: a clinic has pictures that may not leave it, and too little power for a large network. It computes the
// first and the last layer itself, and a server those between. So the server sees neither pictures nor labels.
//
//   node --conditions=@myelin/source examples/learning/split.ts

import { createAgent } from 'myelin'
import {
  createNetwork,
  evaluate,
  generateDigits,
  joinWeights,
  localStage,
  RemoteStage,
  SeededRandom,
  serveStages,
  splitWeights,
  trainPipeline,
} from 'myelin/learning'

const shape = [784, 64, 64, 10]
const rates = { learningRate: 0.1, parts: 4 }

await using server = await createAgent({ name: 'server', listen: ['/ip4/127.0.0.1/tcp/0'] })
using _stages = serveStages(server, rates)

await using clinic = await createAgent({ name: 'clinic' })
const trainer = { roles: ['model-trainer'] }
const servers = [await clinic.join(await server.invite(trainer), trainer)]
const layers = splitWeights(createNetwork(shape, new SeededRandom(1)))
const stages = layers.map((weights, layer) =>
  layer === 1
    ? new RemoteStage({ agent: clinic, servers, layer, weights })
    : localStage(weights, rates),
)
const data = generateDigits({ seed: 1, count: 2_000 })
await trainPipeline({
  ...rates,
  stages,
  data,
  epochs: 3,
  batchSize: 40,
  random: new SeededRandom(2),
  onBatch: ({ number, loss }) => {
    if (number % 50 === 0) console.log(`batch ${number}: loss ${loss.toFixed(2)}`)
  },
})
const network = await joinWeights(shape, stages)
const { accuracy } = evaluate(network, generateDigits({ seed: 2, count: 1_000 }))
console.log(`accuracy ${(100 * accuracy).toFixed(1)} %`)
