// The same model in language-pipes: three nodes with ten layers each, and one with the ends, with its encryption. This program
// runs in a network of its own. It answers a number of tokens with one line of JSON.
//
//   pipes-scene.ts PYTHON MODEL SNAPSHOT FOLDER

import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { LineProgram } from '../peers/line-program.ts'
import { perToken, question } from './usage.ts'

const [python = '', model = '', snapshot = '', folder = ''] = process.argv.slice(2)
const [firstPort, apiPort] = [5000, 8000]
/** It takes as many layers as fit. Each has 7.08 MB. */
const tenLayersGib = 0.069
const key = randomBytes(16).toString('hex')
/** Its log says when it is ready. */
const untilEndOfInput = `import contextlib, os, sys, threading
from language_pipes.cli import main
threading.Thread(target=lambda: (sys.stdin.read(), os._exit(0)), daemon=True).start()
with contextlib.redirect_stderr(sys.stdout):
    main(["-c", sys.argv[1], "run"])`

execFileSync('ip', ['link', 'set', 'lo', 'up'])
mkdirSync(join(folder, model), { recursive: true })
symlinkSync(snapshot, join(folder, model, 'data'))
await using opened = new AsyncDisposableStack()
const pids: number[] = []

async function start(settings: string, ready: string): Promise<void> {
  const at = pids.length
  const file = join(folder, `${at}.toml`)
  const first = at === 0 ? '' : `{ address = "127.0.0.1", port = ${firstPort} }`
  const network = `node_id = "node-${at}"\nnetwork_ip = "127.0.0.1"\nnetwork_key = "${key}"`
  writeFileSync(
    file,
    `${network}\npeer_port = ${firstPort + at}\nbootstrap_nodes = [${first}]\n${settings}`,
  )
  const own = { HOME: folder, LP_APP_DIR: join(folder, `${at}`), LP_MODEL_DIR: folder }
  const node = opened.use(new LineProgram(python, ['-u', '-c', untilEndOfInput, file], own))
  pids.push(node.pid)
  while (!(await node.next()).includes(ready));
}

for (const layers of ['0-9', '10-19', '20-29'])
  await start(
    `[[layer_models]]\nmodel_id = "${model}"\nmemory = ${tenLayersGib}`,
    `Layers ${layers} for ${model} successfully loaded`,
  )
await start(
  `job_port = ${apiPort}\n[[end_models]]\nmodel_id = "${model}"\nnum_local_layers = 0`,
  'loaded successfully',
)

async function generate(tokens: number): Promise<number> {
  const messages = [{ role: 'user', content: question }]
  const response = await fetch(`http://127.0.0.1:${apiPort}/v1/chat/completions`, {
    method: 'POST',
    body: JSON.stringify({ model, messages, temperature: 0, max_completion_tokens: tokens }),
  })
  const answer = (await response.json()) as { usage?: { completion_tokens: number } }
  assert.equal(answer.usage?.completion_tokens, tokens, JSON.stringify(answer))
  return tokens
}

for await (const line of createInterface({ input: process.stdin }))
  console.log(JSON.stringify(await perToken(pids, () => generate(Number(line)))))
