// The sources of this repository are the sample of honest code.
// inputs: ** **/*.md

import assert from 'node:assert/strict'
import { isUtf8 } from 'node:buffer'
import { execFileSync } from 'node:child_process'
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { type TestContext, test } from 'node:test'
import { letterTextBytesMax } from '@myelin/assistants'
import { openLaptop } from '@myelin/fixtures/assistants/assistants-scene'
import { joinParts, letterIdOf, openClient } from './tool-client.ts'

const root = join(import.meta.dirname, '../../../..')
/** Only tests and attacks imitate the tags of clients. */
const imitating = /^lab\/fuzz\/|\/test\//
const imitation = /<\/?(?:system|channel)/

/** Files that go through one agent, whose calls take longer the more letters it has just read. */
const batchLength = 200

test('every source file reaches the output of "read" as it was written', {
  tags: ['slow'],
}, async (t) => {
  const files = [...textFiles()]
  assert.ok(files.length > 1000)
  while (files.length > 0) await sendAll(t, files.splice(0, batchLength))
})

async function sendAll(t: TestContext, files: readonly (readonly [string, string])[]) {
  const { agent, coder } = await openLaptop(t)
  const joined = await agent.assistants.join({ name: 'reader', client: 'test' })
  const [author, reader] = [await openClient(t, coder), await openClient(t, joined)]
  for (const [path, file] of files)
    for (const text of inLetters(file)) {
      await coder.prompted()
      const sent = await author.tool('send', { to: 'reader', text })
      const answers = await reader.readParts(letterIdOf(sent))
      const isChanged = joinParts(answers) !== text
      assert.ok(!isChanged || (imitating.test(path) && imitation.test(text)), `${path}: ${sent}`)
      for (const told of [sent, ...answers])
        assert.equal(/\nChanged for display: /.test(told), isChanged, path)
    }
  assert.equal(await reader.tool('inbox'), 'No unread letters.')
}

function* textFiles(): Iterable<readonly [path: string, text: string]> {
  const listed = execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' })
  for (const path of listed.split('\0')) {
    if (!statSync(join(root, path), { throwIfNoEntry: false })?.isFile()) continue
    const bytes = readFileSync(join(root, path))
    if (bytes.length > 0 && isUtf8(bytes) && !bytes.includes(0)) yield [path, bytes.toString()]
  }
}

/** A file that is longer than a letter is sent in several. */
function* inLetters(file: string): Iterable<string> {
  const room = new Uint8Array(letterTextBytesMax)
  for (let rest = file; rest !== ''; ) {
    const { read } = new TextEncoder().encodeInto(rest, room)
    yield rest.slice(0, read)
    rest = rest.slice(read)
  }
}
