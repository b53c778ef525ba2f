// SmolLM2-135M behind the chat API, on three machines with round trips of 50 ms. An answer counts only if its text is
// that of the whole model.

import assert from 'node:assert/strict'
import { join } from 'node:path'
import { type Bench, type BenchOptions, type Contest, defineBench } from './harness.ts'
import { temporaryFolder } from './peers/temporary.ts'
import type { Message, ServedModel } from './split-model/served-model.ts'

const oneWayMs = 25
const animals = ['fox', 'owl', 'whale', 'horse']
const questions = animals.map((animal) => `Tell me a long story about a ${animal}.`)
const turnTokens = 16
/** A new adapter with PEFT's defaults changes no token, but has to reach the stages as any other. */
const saveAdapter = `
import sys, peft, transformers
model = transformers.AutoModelForCausalLM.from_pretrained(sys.argv[1])
peft.get_peft_model(model, peft.LoraConfig(task_type="CAUSAL_LM")).save_pretrained(sys.argv[2])
`
const weightBytes = `
import sys, torch
from myelin.language_models._checkpoint import Checkpoint
from myelin.language_models._layers import Layers
checkpoint = Checkpoint(sys.argv[1])
for bits in (8, 4, None):
    print(Layers(checkpoint, range(10), "float32", bits, torch.device("cpu")).bytes)
`

export const bench: Bench = defineBench({
  name: 'model-chat',
  summary: 'A language model on three machines behind the chat API; it needs micromamba.',
  open: async (options) => ({ contests: contests(options), [Symbol.asyncDispose]: async () => {} }),
})

async function* contests({ isQuick }: BenchOptions): AsyncGenerator<Contest> {
  const { model, ServedModel } = await import('./split-model/served-model.ts')
  const [folder, tokens] = [temporaryFolder(), isQuick ? 10 : 50]
  await using served = new ServedModel(folder)
  const [first, ...others] = await served.connect(['alice', 'bob', 'carol'], oneWayMs)
  await served.python('-c', saveAdapter, model, join(folder, 'adapter'))
  for (const machine of others) machine.start(...served.words('serve'))
  await served.startChat('--adapter', `adapted=${join(folder, 'adapter')}`)
  await served.whole()
  const keys: string[] = []
  for (const user of animals) keys.push(`${await first?.ok('stage', 'key', user)}`.trim())
  const expected = await served.local(questions, tokens)
  const answer = async (at: number, more = {}) => {
    const messages = [{ role: 'user', content: questions[at] }]
    const found = await served.ask({ messages, max_tokens: tokens, ...more }, keys[at])
    assert.deepEqual([found.message.content, found.tokens], expected[at])
    return found.tokens
  }
  yield users(answer)
  yield turns(served)
  yield adapter(served, answer)
  yield memory(async () =>
    (await served.python('-c', weightBytes, model)).split('\n', 3).map(Number),
  )
}

type Answer = (user: number, more?: object) => Promise<number>

function users(answer: Answer): Contest {
  const rate = (count: number) => async () => {
    const beganMs = performance.now()
    const all = await Promise.all(Array.from({ length: count }, (_, at) => answer(at)))
    const [tokens, ms] = [all.reduce((sum, one) => sum + one), performance.now() - beganMs]
    if (ms < (3 * oneWayMs * tokens) / count) throw new Error('the tokens have not been delayed')
    return [(1000 * tokens) / ms]
  }
  const goals = [{ peer: 'one user', atLeast: 3 }]
  return {
    title: 'users',
    metrics: [{ metric: 'four users at once', unit: 'tokens/s', goals }],
    contenders: [
      { name: 'myelin', sample: rate(4) },
      { name: 'one user', sample: rate(1) },
    ],
  }
}

function turns(served: ServedModel): Contest {
  let conversations = 0
  const lastOf = (count: number) => async () => {
    conversations += 1
    // No earlier conversation begins like it.
    const messages: Message[] = [{ role: 'system', content: `${conversations}. Tell stories.` }]
    let bytes = 0
    for (const content of questions.slice(0, count)) {
      messages.push({ role: 'user', content })
      const asked = { messages, max_tokens: turnTokens, logit_bias: { 2: -100 } }
      bytes = await trafficOf(served, async () => messages.push((await served.ask(asked)).message))
    }
    return [bytes / 1000]
  }
  const peer = 'the first turn'
  return {
    title: 'turns',
    metrics: [{ metric: 'traffic of the fourth turn', unit: 'kB', goals: [{ peer, atMost: 1.2 }] }],
    contenders: [
      { name: 'myelin', sample: lastOf(4) },
      { name: peer, sample: lastOf(1) },
    ],
    roundsMax: 2,
    isCold: true,
  }
}

function adapter(served: ServedModel, answer: Answer): Contest {
  const traffic = (more: object) => async () => [
    (await trafficOf(served, () => answer(0, more))) / 1000,
  ]
  const [metric, peer] = ['traffic of a further answer with an adapter', 'without an adapter']
  return {
    title: 'adapter',
    metrics: [{ metric, unit: 'kB', goals: [{ peer, atMost: 1.1 }] }],
    contenders: [
      { name: 'myelin', sample: traffic({ model: 'adapted' }) },
      { name: peer, sample: traffic({}) },
    ],
    roundsMax: 1,
  }
}

function memory(measure: () => Promise<number[]>): Contest {
  let measured: Promise<number[]> | undefined
  const megabytes = (places: readonly number[]) => async () => {
    measured ??= measure()
    const bytes = await measured
    return places.map((at) => (bytes[at] as number) / 1e6)
  }
  return {
    title: 'memory',
    metrics: [
      { metric: 'ten layers in 8 bits', unit: 'MB', goals: [{ peer: 'float32', atMost: 0.35 }] },
      { metric: 'ten layers in 4 bits', unit: 'MB' },
    ],
    contenders: [
      { name: 'myelin', sample: megabytes([0, 1]) },
      { name: 'float32', sample: megabytes([2, 2]) },
    ],
    roundsMax: 1,
    isCold: true,
  }
}

async function trafficOf(served: ServedModel, work: () => Promise<unknown>): Promise<number> {
  const before = served.bytes
  await work()
  return served.bytes - before
}
