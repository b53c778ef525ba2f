// Runs examples/split-chat: `myelin stage serve` starts SmolLM2 in three stages, one of them stored, and the
// AI SDK calls it. Fails unless the text is that of the whole model, also after the agent of the stored
// stage was killed and has restarted.
//
//   npm run lab -- split-chat
// inputs: examples/split-chat sdks/python/src

import assert from 'node:assert/strict'
import { execFile, spawn } from 'node:child_process'
import { copyFileSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { Machine } from '@myelin/fixtures/duties/machine'
import { pythonPackage } from '@myelin/fixtures/stages/stand-in'
import { eventually, freePort } from '@myelin/testkit'
import { versions } from '../../scripts/programs/versions.ts'
import { environment } from '../../sdks/compliance/environment.ts'
import { pythonWithTransformers } from './science-python.ts'

const model = 'HuggingFaceTB/SmolLM2-135M-Instruct'
const lifetimeMs = 20 * 60_000
const patiently = { withinMs: 5 * 60_000, everyMs: 1000 }
const wholeModel = `
import sys
from transformers import AutoModelForCausalLM, AutoTokenizer
tokenizer = AutoTokenizer.from_pretrained(sys.argv[1])
model = AutoModelForCausalLM.from_pretrained(sys.argv[1], dtype="float32")
for question in ("What is the capital of France?", "What is a neuron? Answer in one sentence."):
    messages = [{"role": "user", "content": question}]
    prompt = tokenizer.apply_chat_template(messages, add_generation_prompt=True, return_dict=True, return_tensors="pt")
    new = model.generate(**prompt, do_sample=False, max_new_tokens=40)[0, prompt["input_ids"].shape[1] :]
    print(f"{tokenizer.decode(new, skip_special_tokens=True)} ({len(new)} tokens)")
`

const python = pythonWithTransformers()
const example = join(import.meta.dirname, '../../examples/split-chat')
using folder = mkdtempDisposableSync(join(tmpdir(), 'myelin-split-chat-'))
await using opened = new AsyncDisposableStack()
const forPython = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^MYELIN_/.test(name))),
  HF_HOME: process.env.HF_HOME ?? join(homedir(), '.cache/huggingface'),
  PYTHONPATH: pythonPackage,
  PYTHONDONTWRITEBYTECODE: '1',
  OMP_NUM_THREADS: '1',
}
const run = async (program: string, ...words: string[]) => {
  const options = { cwd: folder.path, env: forPython, timeout: lifetimeMs }
  return (await promisify(execFile)(program, words, options)).stdout
}

const packages = (['ai', '@ai-sdk/openai-compatible'] as const).map(
  (name) => `${name}@${versions.npm[name]}`,
)
writeFileSync(join(folder.path, 'package.json'), '{"type":"module"}')
await run('npm', 'install', '--ignore-scripts', ...packages)
copyFileSync(join(example, 'chat.ts'), join(folder.path, 'chat.ts'))
const expected = await run(python, '-c', wholeModel, model)

async function machine(name: string): Promise<Machine> {
  const one = opened.use(new Machine(folder.path, name))
  Object.assign(one, { lifetimeMs, environment: forPython })
  await one.ok('init', '--name', name, '--listen', `/ip4/127.0.0.1/tcp/${await freePort()}`)
  return one
}
const [alice, bob, carol] = [await machine('alice'), await machine('bob'), await machine('carol')]
await alice.up()
for (const peer of [bob, carol])
  await peer.ok('join', '--role', 'member', (await alice.ok('invite', '--role', 'member')).trim())
const serve = (layers: string, ...more: string[]) => [
  ...['stage', 'serve', model, '--layers', layers, '--dtype', 'float32', '--python', python],
  ...more,
]
const missingLayers = async () =>
  JSON.parse(await alice.ok('stage', 'list', '--json')).models[0]?.missingLayers
const isWhole = async () => (await missingLayers())?.length === 0

console.log(await alice.start(...serve('0-9')).line(/^serving/))
console.log(await bob.start(...serve('10-19', '--to', 'alice')).line(/^serving/))
assert.deepEqual(await missingLayers(), [{ first: 20, last: 29 }])
console.log(await carol.ok(...serve('20-29', '--store')))
// The agent of a service has none of the variables of the command.
carol.environment = {}
await carol.up()
await eventually(isWhole, patiently)

const server = spawn(python, [join(example, 'server.py'), model, '0'], {
  cwd: alice.folder,
  env: { ...forPython, ...environment, MYELIN_HOME: alice.home },
  stdio: ['ignore', 'pipe', 'inherit'],
  timeout: lifetimeMs,
})
opened.defer(() => void server.kill('SIGKILL'))
const lines = createInterface({ input: server.stdout })[Symbol.asyncIterator]()
const nextLine = async (pattern: RegExp) =>
  pattern.exec((await lines.next()).value ?? '')?.[1] ?? assert.fail(`no line like ${pattern}`)
const url = await nextLine(/^listening on (\S+)$/)
const chat = () => run(process.execPath, 'chat.ts', url)
assert.equal(await chat(), expected)
console.log(`${expected}\n${await alice.ok('stage', 'list')}`)

const post = (body: object, signal = AbortSignal.timeout(lifetimeMs)) =>
  fetch(`${url}/chat/completions`, { method: 'POST', body: JSON.stringify(body), signal })
const long = { messages: [{ role: 'user', content: 'Write a long story.' }], temperature: 0 }
assert.equal((await post({ messages: 'none' })).status, 400)
assert.equal((await post({ messages: [{ role: 'user', content: 'Hi' }], n: 2 })).status, 400)
const leaving = new AbortController()
await (await post({ ...long, stream: true }, leaving.signal)).body?.getReader().read()
leaving.abort()
assert.ok(Number(await nextLine(/^the client has left after (\d+) tokens$/)) < 30)
await assert.rejects(post(long, AbortSignal.timeout(500)))
assert.ok(Number(await nextLine(/^the client has left after (\d+) tokens$/)) < 30)

await carol.kill()
assert.deepEqual(await missingLayers(), [{ first: 20, last: 29 }])
await carol.up()
await eventually(isWhole, patiently)
assert.equal(await chat(), expected)
console.log('the text is that of the whole model, also after the restart')
