// The checks of samples and command lines find what they are there for.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { blocksOf, type Page, strayFences } from '@myelin/fixtures/samples/pages'
import { isStatedOutput, samplesOf } from '@myelin/fixtures/samples/sample'
import { callsOf, parseCall } from './samples/command-lines.ts'
import { faultsOfBlock, faultsOfSample } from './samples/rules.ts'

const good = `import { createAgent } from 'myelin'\nconsole.log(1) // prints: 1\n`
const python = 'import myelin\nprint(1)  # prints: 1\n'

function pageOf(tag: string, code: string): Page {
  return { path: 'docs/guide.md', text: `Text.\n\n\`\`\`${tag}\n${code}\n\`\`\`\n` }
}

for (const [what, tag, code, fault] of [
  ['an import of a workspace', 'ts', good.replace('myelin', '@myelin/node'), /no entry/],
  ['an import of a missing entry', 'js', good.replace('myelin', 'myelin/nod'), /no entry/],
  ['a function that is never called', 'ts', `${good}export function serve() {}`, /never used/],
  ['an arrow that is never called', 'js', `${good}const serve = async () => 1`, /never used/],
  ['a main that is never called', 'python', `${python}async def main(): pass`, /never used/],
  ['the name of a function', 'ts', `${good}function f() {}\nconsole.log(f.name)`, /only named/],
  ['a program without output', 'ts', good.replace('prints: 1', 'one'), /does not say/],
  ['a fixed port', 'ts', `${good}serve({ port: 4100 })`, /port 0/],
  ['an unknown marker', 'ts', `// Fragmnet: it needs a TPM.\n${good}`, /no known marker/],
  ['an unknown need', 'ts', `// Needs: luck\n${good}`, /no known need/],
  ['an unknown language', 'typescript', good, /no known language/],
  ['code without a language', '', good, /name its language/],
] as const)
  test(`${what} is a fault of a sample`, () => {
    const page = pageOf(tag, code)
    const faults = [
      ...blocksOf(page).flatMap((block) => [...faultsOfBlock(block)]),
      ...samplesOf(page).flatMap((sample) => [...faultsOfSample(sample)]),
    ]
    assert.equal(faults.length, 1, faults.join('\n'))
    assert.match(faults.join(), fault)
  })

test('the output of a sample has to be the stated one, and no more', () => {
  const [sample] = samplesOf(pageOf('ts', '// prints: id … (1)\n// prints: done'))
  assert.ok(sample !== undefined && isStatedOutput(sample, 'id 12D3 (1)\ndone\n'))
  for (const printed of ['', 'id 12D3 (1)\n', 'id 12D3 1\ndone\n', 'id 12D3 (1)\ndone\nmore\n'])
    assert.ok(!isStatedOutput(sample, printed), printed)
})

for (const page of [
  pageOf('sh', 'npx --no -- myelin up --mseh   # a comment'),
  pageOf('sh', 'npm run -s myelin -- up \\\n  --mseh'),
  pageOf('sh', 'echo "a | b" | A=1 myelin up --mseh > log'),
  pageOf('sh', 'myelin join "$(myelin up --mseh)"'),
  pageOf('', 'ann$  myelin peers    myelin up --mseh    starts it'),
  { path: 'docs/guide.md', text: 'Run `myelin\nup --mseh` there.' },
])
  test(`a misspelt flag is found in ${JSON.stringify(page.text)}`, () =>
    assert.rejects(Promise.all(callsOf(page).map(parseCall)), /unknown option "--mseh"/))

test('a block in a quotation is no way around the checks', () => {
  assert.deepEqual(strayFences(pageOf('ts', good)), [])
  assert.deepEqual(strayFences({ path: 'docs/guide.md', text: '> ```ts\n> x\n> ```\n' }), [1, 3])
})

test('a command line is found behind the options of npx, and with a version', () => {
  const calls = callsOf(pageOf('sh', 'npx --no -- myelin sned\nnpx --no myelin@latest send'))
  assert.deepEqual(
    calls.map(({ words }) => words),
    [['sned'], ['send']],
  )
})
