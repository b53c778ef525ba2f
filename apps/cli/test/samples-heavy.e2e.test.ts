// The samples that need more than the package: optional packages, servers, PyTorch, a compiler, or a few seconds.

import { after, test } from 'node:test'
import { readPages } from '@myelin/fixtures/samples/all-pages'
import { Installation } from '@myelin/fixtures/samples/installation'
import { type Sample, samplesOf } from '@myelin/fixtures/samples/sample'
import { skipWithoutTool } from '@myelin/testkit'
import { compile, compilers } from './samples/compilers.ts'
import { frameworkNeed } from './samples/needs.ts'
import { isHeavy, isProgram, runSample, skipOf } from './samples/programs.ts'

const samples = readPages().flatMap(samplesOf)
const installation = await Installation.open({ hasOptional: true })
after(() => installation[Symbol.asyncDispose]())
/** frameworks.e2e.test.ts runs these. */
const isOfFramework = ({ needs, page }: Sample) =>
  needs.includes(frameworkNeed) && page.startsWith('docs/frameworks/')

for (const sample of samples) {
  const compiler = compilers[sample.tag]
  if (compiler !== undefined)
    test(
      `the sample at ${sample.place} compiles`,
      { tags: ['slow'], skip: skipWithoutTool(compiler.program) },
      () => compile(sample, compiler, installation.folder),
    )
  else if (isProgram(sample) && isHeavy(sample) && !isOfFramework(sample))
    test(
      `the sample at ${sample.place} does what its page says`,
      { tags: ['slow'], skip: skipOf(sample) },
      () => runSample(sample, installation, samples),
    )
}
