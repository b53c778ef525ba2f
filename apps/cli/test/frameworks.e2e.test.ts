// The pages of docs/frameworks, with the packed package, the real frameworks and their test models.

import assert from 'node:assert/strict'
import { copyFileSync, globSync, symlinkSync, writeFileSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { after, test } from 'node:test'
import { Installation, skipWithoutOwnNetwork } from '@myelin/fixtures/samples/installation'
import { readPage, root } from '@myelin/fixtures/samples/pages'
import { python } from '@myelin/fixtures/samples/python'
import { isStatedOutput, type Sample, samplesOf } from '@myelin/fixtures/samples/sample'
import {
  mcpPrograms,
  referenceServer,
  skipWithoutMcpPrograms,
} from '@myelin/fixtures/shares/mcp-programs'
import { frameworkNeed } from './samples/needs.ts'
import { type Printed, Terminal } from './samples/terminal.ts'

const samples = globSync('docs/frameworks/*.md', { cwd: root })
  .sort()
  .map(readPage)
  .flatMap(samplesOf)
  .filter(({ needs }) => needs.includes(frameworkNeed))
const installation = await Installation.open({ hasOptional: false, beside: ['ai'] })
after(() => installation[Symbol.asyncDispose]())
const says =
  (text: string) =>
  ({ stdout, stderr }: Printed) =>
    (stdout + stderr).includes(text)
const words = (line: string) => `myelin ${line}`.split(' ')

test('at most five lines of each sample are those of Myelin', () => {
  assert.equal(samples.length, 8)
  for (const { code, place } of samples)
    assert.ok(code.match(/^.*(?:myelin|\bbob\b|job\.set).*$/gm)!.length <= 5, place)
})

/** Each starts Alice's agent, and resolves with the command that starts Bob's. */
const ways = {
  'an invitation': async (alice: Terminal, bob: Terminal) => {
    await alice.run(words('init --name alice --listen /ip4/127.0.0.1/tcp/0'))
    await alice.run(words('up'), says('agent-started'))
    await bob.run(words('init --name bob --listen /ip4/127.0.0.1/tcp/0'))
    await bob.run(words(`join ${(await alice.run(words('invite'))).stdout.trim()}`))
    return words('up')
  },
  'a mesh': async (alice: Terminal, bob: Terminal) => {
    await alice.run(words('up --mesh --name alice'), says('address '))
    const key = /myelin-mesh-\S+/.exec((await alice.run(words('mesh key'))).stdout)
    await bob.run(words(`mesh use ${key?.[0]}`))
    return words('up --mesh --name bob')
  },
}

for (const [page, [caller, worker]] of Map.groupBy(samples, ({ page }) => page))
  for (const [way, meet] of Object.entries(ways))
    test(`${page} uses a tool server, asks an agent and streams tokens, with ${way}`, {
      skip: skipWithoutMcpPrograms || (way === 'a mesh' && skipWithoutOwnNetwork),
    }, async () => {
      await using alice = new Terminal(installation)
      await using bob = new Terminal(installation)
      await bob.run(
        await meet(alice, bob),
        says(way === 'a mesh' ? 'peer-connected' : 'agent-started'),
      )
      const share = words('mcp share tools --to bob --tool get-sum --')
      await alice.run([...share, ...referenceServer('everything')], says('sharing'))
      await alice.run([...words('work review -- sed'), 's/^/Approved: /'], says('review'))

      const [program, ending] = caller?.tag === 'js' ? [process.execPath, 'mjs'] : [python, 'py']
      const model = page.replace(/.*\/(.*)\.md/, `$1_model.${ending}`).replace('-', '_')
      copyFileSync(
        join(root, 'lab/fixtures/shares/test-models', model),
        join(bob.folder, `model.${ending}`),
      )
      symlinkSync(mcpPrograms.modules, join(bob.folder, 'node_modules'))
      bob.environment.PYTHONPATH += delimiter + mcpPrograms.python
      const run = (sample: Sample) => {
        writeFileSync(join(bob.folder, `sample.${ending}`), sample.code)
        return bob.run(
          [program, `sample.${ending}`],
          sample.isService ? ({ stdout }) => isStatedOutput(sample, stdout) : undefined,
        )
      }
      const { stdout, stderr } = await run(caller!)
      assert.ok(isStatedOutput(caller!, stdout), stdout + stderr)

      await run(worker!)
      const watched = await alice.run(words('job submit chat story --at bob --watch --json'))
      const values = watched.stdout
        .trim()
        .split('\n')
        .flatMap((line) => JSON.parse(line).value ?? [])
      const result = values.pop()
      assert.deepEqual(
        [values.join(''), result],
        ['Once upon a time', 'Once upon a time'],
        watched.stdout,
      )
      assert.ok(values.length > 1)
    })
