// Checks the types of all samples in TypeScript in one run of the compiler, against the declarations of the installed package.
// JavaScript that no test runs is checked too.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Installation } from '@myelin/fixtures/samples/installation'
import { root } from '@myelin/fixtures/samples/pages'
import type { Sample } from '@myelin/fixtures/samples/sample'
import { runTool } from '@myelin/testkit'
import { entries } from './rules.ts'
import { scriptOf } from './script.ts'

const compilerOptions = {
  target: 'esnext',
  module: 'nodenext',
  strict: true,
  noUncheckedIndexedAccess: true,
  exactOptionalPropertyTypes: true,
  noUnusedLocals: true,
  erasableSyntaxOnly: true,
  verbatimModuleSyntax: true,
  checkJs: true,
  skipLibCheck: true,
  noEmit: true,
  // For the pages of workspaces. The rules refuse these names in all other samples.
  paths: {
    ...Object.fromEntries([...entries].map(([name, types]) => [name, [join(root, types)]])),
    // The samples of contracts use Zod, which a program installs itself.
    zod: [join(root, 'node_modules/zod/index.d.ts')],
    // The guide to chats uses the AI SDK, and has a page in React.
    ai: [join(root, 'node_modules/ai/dist/index.d.ts')],
    '@ai-sdk/react': [join(root, 'node_modules/@ai-sdk/react/dist/index.d.ts')],
    // The guide to traces imports the program's own SDK.
    '@opentelemetry/*': [join(root, 'node_modules/@opentelemetry/*/build/src/index.d.ts')],
  },
}

/** Resolves to the compiler's messages by sample, with the lines of the pages. */
export async function checkTypes(
  samples: readonly Sample[],
  installation: Installation,
): Promise<Map<Sample, string[]>> {
  const folder = join(installation.folder, 'types')
  mkdirSync(folder)
  const checked = samples.filter(
    ({ tag, isFragment }) => tag === 'ts' || tag === 'html' || (tag === 'js' && isFragment),
  )
  for (const [at, sample] of checked.entries()) {
    const name = `${at}.${sample.tag === 'ts' ? 'mts' : 'mjs'}`
    writeFileSync(join(folder, name), '\n'.repeat(sample.line) + scriptOf(sample))
  }
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }))
  const words = [
    join(root, 'node_modules/typescript/bin/tsc'),
    '--singleThreaded',
    '--pretty',
    'false',
  ]
  const { code, stdout, stderr } = await runTool(process.execPath, words, { cwd: folder })
  const faults = new Map(checked.map((sample) => [sample, [] as string[]]))
  const messages = stdout.split(/\n(?! )/).filter((message) => message !== '')
  assert.equal(code === 0, messages.length === 0, stderr)
  for (const message of messages) {
    const [, at, line, text] = /^(\d+)\.m[jt]s\((\d+),\d+\): (.*)/s.exec(message) ?? []
    const sample = checked[Number(at)] ?? assert.fail(message)
    faults.get(sample)?.push(`${sample.page}:${line}: ${text}`)
  }
  return faults
}
