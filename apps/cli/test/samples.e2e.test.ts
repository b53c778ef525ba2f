// Every sample of the pages, as a user runs it: with the packed package, outside the checkout. samples/sample.ts says how a page
// states what a sample prints. Those that need more than the package run in samples-heavy.e2e.test.ts.

import assert from 'node:assert/strict'
import { after, test } from 'node:test'
import { readPages } from '@myelin/fixtures/samples/all-pages'
import { Installation } from '@myelin/fixtures/samples/installation'
import { blocksOf, strayFences } from '@myelin/fixtures/samples/pages'
import { samplesOf } from '@myelin/fixtures/samples/sample'
import { isHeavy, isProgram, runSample, skipOf } from './samples/programs.ts'
import { faultsOfBlock, faultsOfSample } from './samples/rules.ts'
import { checkTypes } from './samples/type-check.ts'

const pages = readPages()
const samples = pages.flatMap(samplesOf)
const installation = await Installation.open({ hasOptional: false })
const typeFaults = await checkTypes(samples, installation).catch(async (error: unknown) => {
  await installation[Symbol.asyncDispose]()
  throw error
})
after(() => installation[Symbol.asyncDispose]())

test('every block of the pages is a sample or has a known kind of text', () => {
  assert.ok(samples.some(({ page }) => page === 'README.md'))
  const faults = pages
    .flatMap(blocksOf)
    .flatMap((block) =>
      [...faultsOfBlock(block)].map((one) => `${block.page}:${block.line}: ${one}`),
    )
  assert.deepEqual(faults, [])
  const strays = pages.flatMap((page) => strayFences(page).map((line) => `${page.path}:${line}`))
  assert.deepEqual(strays, [], 'a fence stands alone on its line, outside of quotations')
})

for (const sample of samples) {
  const isRunHere = isProgram(sample) && !isHeavy(sample)
  const check = (): void => {
    const faults = [...faultsOfSample(sample), ...(typeFaults.get(sample) ?? [])]
    assert.ok(faults.length === 0, faults.join('\n'))
  }
  // The quick tier runs the samples of the guides, and only checks those that introduce a package.
  const isOfPackage = /^(?:packages|features|integrations|runtime|docs\/reference\/api)\//.test(
    sample.page,
  )
  if (!isRunHere || isOfPackage) test(`the sample at ${sample.place} is well-formed`, check)
  if (!isRunHere) continue
  const claim = sample.isFragment ? 'finds its imports' : 'prints what its page says'
  test(`the sample at ${sample.place} ${claim}`, {
    tags: isOfPackage ? ['slow'] : [],
  }, async (t) => {
    check()
    const reason = skipOf(sample)
    if (reason) t.skip(reason)
    else await runSample(sample, installation, samples)
  })
}
