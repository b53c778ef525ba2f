// Runs examples/split-chat: four machines offer themselves for SmolLM2 with one command each, and the AI SDK calls its chat
// API. Fails unless the text is that of the whole model, also when a machine is killed in mid-answer and the spare one has to
// load its layers, and after a stored stage has restarted.
//
//   npm run lab -- split-chat
// inputs: examples/split-chat sdks/python/src lab/bench/split-model/whole_model.py

import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { eventually } from '@myelin/testkit'
import { versions } from '../../scripts/programs/versions.ts'
import { lifetimeMs, ServedModel } from '../bench/split-model/served-model.ts'

const questions = ['What is the capital of France?', 'What is a neuron? Answer in one sentence.']

using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-split-chat-'))
await using served = new ServedModel(folder.path)
const run = async (program: string, words: readonly string[], more = {}) => {
  const options = { cwd: folder.path, env: { ...process.env, ...more }, timeout: lifetimeMs }
  return (await promisify(execFile)(program, words, options)).stdout
}

const packages = (['ai', '@ai-sdk/openai-compatible'] as const).map(
  (name) => `${name}@${versions.npm[name]}`,
)
writeFileSync(join(folder.path, 'package.json'), '{"type":"module"}')
await run('npm', ['install', '--ignore-scripts', ...packages])
const example = join(import.meta.dirname, '../../examples/split-chat/chat.ts')
copyFileSync(example, join(folder.path, 'chat.ts'))
const answers = await served.local(questions, 40)
const expected = answers.map(([text, tokens]) => `${text} (${tokens} tokens)\n`).join('')

const [alice, bob, carol, dave] = await served.connect(['alice', 'bob', 'carol', 'dave'])
assert.ok(alice && bob && carol && dave)
await served.startChat()
console.log(await bob.start(...served.words('serve')).line(/^serving layers 10-19/))
console.log(await carol.ok(...served.words('serve', '--store')))
const chat = () => run(process.execPath, ['chat.ts', served.url], { OPENAI_API_KEY: served.key })
assert.equal(await chat(), expected)
console.log(await dave.start(...served.words('serve')).line(/^serving layers 0-9/))
console.log(`${expected}\n${await alice.ok('stage', 'list')}`)

const messages = [{ role: 'user', content: questions[1] }]
const stream = await served.post({ messages, max_tokens: 40, stream: true })
await bob.kill()
const killedMs = performance.now()
const events = (await stream.text()).match(/(?<=^data: )\{.*/gm) ?? []
const text = events.map((one) => JSON.parse(one).choices?.[0].delta.content ?? '').join('')
assert.equal(text, answers[1]?.[0], `${events.at(-1)}`)
const seconds = Math.round((performance.now() - killedMs) / 1000)
console.log(`the answer was whole ${seconds} s after the kill\n${await alice.ok('stage', 'list')}`)

await carol.kill()
// The agent of a service has none of the variables of the command.
carol.environment = {}
await carol.up()
await served.whole()
assert.equal(await chat(), expected)
await eventually(async () => /^alice +\S+ +[1-9]/m.test(await carol.ok('stage', 'usage')))
const usage = await alice.ok('stage', 'usage')
assert.match(usage, /^owner +\S+ +5 /m)
console.log(`the text is that of the whole model, also after the restart\n${usage}`)
