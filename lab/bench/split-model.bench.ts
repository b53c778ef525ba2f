// SmolLM2-135M in three stages of ten layers, beside the local model with its cache. Each turn generates greedily after a
// prompt of 39 tokens, and fails unless Myelin's tokens are those of the local model. It computes in 32 bits, but in 16 beside
// language-pipes, which has no other choice.

import { type Bench, type BenchOptions, type Contest, defineBench } from './harness.ts'
import type { PipesScene, Scene } from './split-model/open-scene.ts'
import type { PerToken } from './split-model/usage.ts'

const oneWayMs = 25
const trips = 'local + four one-way trips'
const promptTokens = 39
/** Of ten layers, from the sizes in the configuration of the model. */
const weightBytes = 10 * 4 * (576 * (2 * 576 + 2 * 192) + 3 * 576 * 1536 + 2 * 576)
const cacheBytesPerToken = 10 * 4 * 2 * 192

export const bench: Bench = defineBench({
  name: 'split-model',
  summary: 'A language model in three stages beside the local one; it needs Linux and micromamba.',
  open: async (options) => ({ contests: contests(options), [Symbol.asyncDispose]: async () => {} }),
})

async function* contests({ only = '', isQuick }: BenchOptions): AsyncGenerator<Contest> {
  const { openScene, openPipesScene } = await import('./split-model/open-scene.ts')
  const tokens = isQuick ? 10 : 100
  for (const [options, all] of [
    [{}, { loopback, memory }],
    [
      { delayMs: oneWayMs, callers: 4 },
      { delay, callers },
    ],
  ] as const) {
    const chosen = Object.entries(all).filter(([title]) => title.includes(only))
    if (chosen.length === 0) continue
    await using scene = await openScene(options)
    for (const [title, contest] of chosen) yield { title, ...contest(scene, tokens) }
  }
  const title = 'in 16 bits'
  if (!title.includes(only)) return
  await using scene = await openScene({ dtype: 'bfloat16' })
  await using pipes = openPipesScene()
  yield { title, ...inSixteenBits(scene, pipes, tokens) }
}

type Untitled = Omit<Contest, 'title'>

function loopback(scene: Scene, tokens: number): Untitled {
  const split = async () => {
    const { processorMs, bytes } = await scene.split(tokens)
    return [processorMs, bytes / 1000]
  }
  const goals = [{ peer: 'local', atMost: 1.2 }]
  return {
    metrics: [
      { metric: 'a token: processor time of all processes', unit: 'ms', goals },
      { metric: 'a token: traffic, with IP headers', unit: 'kB', goals: [{ atMost: 15 }] },
    ],
    contenders: [
      { name: 'myelin', sample: split },
      { name: 'local', sample: async () => [(await scene.local(tokens)).processorMs, Number.NaN] },
    ],
  }
}

function inSixteenBits(scene: Scene, pipes: PipesScene, tokens: number): Untitled {
  const of = (run: (tokens: number) => Promise<PerToken>) => async () => {
    const { ms, processorMs, bytes } = await run(tokens)
    return [ms, processorMs, bytes === 0 ? Number.NaN : bytes / 1000]
  }
  return {
    metrics: [
      { metric: 'a token in 16 bits: time', unit: 'ms' },
      { metric: 'a token in 16 bits: processor time of all processes', unit: 'ms' },
      { metric: 'a token in 16 bits: traffic, with IP headers', unit: 'kB' },
    ],
    contenders: [
      { name: 'myelin', sample: of(scene.split) },
      { name: 'language-pipes', sample: of(pipes.generate) },
      {
        name: 'local',
        sample: of(async (tokens) => ({ ...(await scene.local(tokens)), bytes: 0 })),
      },
    ],
  }
}

function memory(scene: Scene, tokens: number): Untitled {
  const allowed = (1.3 * weightBytes + (promptTokens + tokens) * cacheBytesPerToken) / 1e6
  const peer = '1.3 × its weights + its cache'
  const sample = async () => {
    await scene.split(tokens)
    const [idle, imported, peak] = await scene.memory()
    return [(peak - idle) / 1e6, (peak - imported) / 1e6]
  }
  return {
    metrics: ['an idle PyTorch', 'an idle PyTorch with Transformers'].map((base) => ({
      metric: `a stage: peak memory above ${base}`,
      unit: 'MB',
      goals: [{ peer, atMost: 1 }],
    })),
    contenders: [
      { name: 'myelin', sample },
      { name: peer, sample: async () => [allowed, allowed] },
    ],
    roundsMax: 1,
    isCold: true,
  }
}

function delay(scene: Scene, tokens: number): Untitled {
  const split = async () => {
    const { ms } = await scene.split(tokens)
    if (ms < 4 * oneWayMs) throw new Error('the tokens have not crossed the delayed links')
    return [ms]
  }
  const metric = 'a token: time with round trips of 50 ms'
  return {
    metrics: [{ metric, unit: 'ms', goals: [{ peer: trips, atMost: 1.15 }] }],
    contenders: [
      { name: 'myelin', sample: split },
      { name: trips, sample: async () => [(await scene.local(tokens)).ms + 4 * oneWayMs] },
    ],
  }
}

function callers(scene: Scene, tokens: number): Untitled {
  const rate = (count: number) => async () => [1000 / (await scene.split(tokens, count)).ms]
  const metric = 'four callers with round trips of 50 ms'
  return {
    metrics: [{ metric, unit: 'tokens/s', goals: [{ peer: 'one caller', atLeast: 2 }] }],
    contenders: [
      { name: 'myelin', sample: rate(4) },
      { name: 'one caller', sample: rate(1) },
    ],
  }
}
