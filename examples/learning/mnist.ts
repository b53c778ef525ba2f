// Two agents train on MNIST: node --conditions=@myelin/source examples/learning/mnist.ts FOLDER
import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { createAgent } from 'myelin'
import { silentLogger } from 'myelin/base'
import { memoryStore, systemClock, systemRandom } from 'myelin/base/system'
import { dataset, mnistPlan, runSwarmCoordinator, runSwarmWorker } from 'myelin/learning'

const read = (name: string) => gunzipSync(readFileSync(`${process.argv[2]}/${name}-ubyte.gz`))
const load = (part: string) =>
  dataset(read(`${part}-images-idx3`).subarray(16), read(`${part}-labels-idx1`).subarray(8))
const plan = { ...mnistPlan, workers: 2, rounds: 3, examples: 10_000 }
const end = new AbortController()
const ports = { clock: systemClock, random: systemRandom, logger: silentLogger, signal: end.signal }

await using chief = await createAgent({ name: 'chief', listen: ['/ip4/127.0.0.1/tcp/0'] })
const workers = [1, 2].map(async () => {
  await using agent = await createAgent()
  const coordinator = await agent.join(await chief.invite({ roles: ['worker'] }))
  await runSwarmWorker({ ...ports, agent, coordinator, whole: load('train') })
})
const parts = { agent: chief, plan, test: load('t10k'), store: memoryStore() }
const { accuracy } = await runSwarmCoordinator({ ...ports, ...parts })
console.log(`accuracy ${(100 * accuracy).toFixed(1)} %`)
end.abort()
await Promise.all(workers)
