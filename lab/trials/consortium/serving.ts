// The guide's chat API, called with OpenAI's client, and its revocation of a machine.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually } from '@myelin/testkit'
import { type Consortium, type Member, patiently, type Running } from './member.ts'
import { chat } from './training.ts'

export const model = 'HuggingFaceTB/SmolLM2-135M-Instruct'
/** Room for 15 of the 30 layers. */
const halfModel = '215MB'
const story = { model, question: 'Write a long story.', tokens: 100 }
const motto = { model: 'consortium', question: chat[0].content, tokens: 12 }
const client = `import json, sys
from pathlib import Path
from openai import OpenAI

client = OpenAI(base_url="http://127.0.0.1:8000/v1", api_key=Path("key").read_text(), max_retries=0)
model, question, tokens = sys.argv[1:]
assert model in [one.id for one in client.models.list()]
messages = [{"role": "user", "content": question}]
for chunk in client.chat.completions.create(model=model, messages=messages, max_tokens=int(tokens), temperature=0, stream=True):
    if chunk.choices and chunk.choices[0].delta.content:
        print(json.dumps(chunk.choices[0].delta.content), flush=True)
`

/** Only island has room for all layers, so answers use it for as long as they may. */
export async function serveAdapter({ lab, sites }: Consortium): Promise<void> {
  const [north, south, island] = sites
  await Promise.all([
    island.follow('stage serve').done(),
    ...[north, south].map((site) =>
      site.follow('stage serve', { '--store': `--store --weight-memory ${halfModel}` }).done(),
    ),
  ])
  await eventually(async () => {
    const listed = await lab.run('myelin stage list').done()
    return sites.every(({ name }) => listed.includes(name))
  }, patiently)
  await lab.follow('stage chat').line(/127\.0\.0\.1:8000\/v1/)
  writeFileSync(join(lab.folder, 'key'), await lab.follow('stage key').done())
  writeFileSync(join(lab.folder, 'client.py'), client)
  assert.equal(await textOf(ask(lab, motto)), chat[1].content)
  assert.notEqual(await textOf(ask(lab, { ...motto, model })), chat[1].content)
}

export async function revokeInMidAnswer({ lab, sites }: Consortium): Promise<void> {
  const [north, south, island] = sites
  const expected = await textOf(ask(lab, story))
  assert.deepEqual(await Promise.all(sites.map(hasComputed)), [false, false, true])
  const answer = ask(lab, story)
  await answer.line(/^"/)
  await north.follow('ca revoke').done()
  assert.equal(await textOf(answer), expected)
  for (const site of [north, south]) await eventually(() => hasComputed(site))
  await assert.rejects(island.run('myelin request south ping').done(), /CERTIFICATE_REVOKED/)
  assert.equal(await textOf(ask(lab, motto)), chat[1].content)
  const usage = await lab.follow('stage usage').done()
  console.log(usage)
  assert.match(usage, /^ann +consortium +2 /m)
}

function ask(lab: Member, { model, question, tokens }: typeof story): Running {
  return lab.run(`python client.py ${model} '${question}' ${tokens}`)
}

async function textOf(answer: Running): Promise<string> {
  await answer.done()
  const text = answer.lines.map((line) => JSON.parse(line)).join('')
  console.log(text)
  return text
}

async function hasComputed(site: Member): Promise<boolean> {
  return JSON.parse(await site.run('myelin stage usage --json').done()).agents.length > 0
}
