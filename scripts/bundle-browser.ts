// Joins an agent for web pages into one module, which a page loads as it is. The condition `browser` of the packages chooses what
// browsers have in place of the modules of Node.js.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type InputOptions, type OutputOptions, rolldown } from 'rolldown'

const root = resolve(import.meta.dirname, '..')

/** The others take from the first whatever it has, so that the package holds one copy of it, and a program one of each class. */
const entries = {
  browser: 'runtime/api/src/browser.ts',
  embedded: 'runtime/api/src/embedded.ts',
  'browser-ai-sdk': 'runtime/api/src/browser-ai-sdk.ts',
  'browser-groups': 'runtime/api/src/browser-groups.ts',
  'browser-jobs': 'runtime/api/src/browser-jobs.ts',
  'browser-vaults': 'runtime/api/src/browser-vaults.ts',
}

/** Apps, jobs and vaults all encode with it. Outside the main module, it would be one more file for each of them to load. */
const messagePack = /node_modules.@msgpack.|exact-msgpack/

/** Older browsers lack the two symbols, by which `using` finds what it has to call. */
const banner = `Symbol.dispose ??= Symbol('Symbol.dispose')
Symbol.asyncDispose ??= Symbol('Symbol.asyncDispose')`

export interface BrowserBundle {
  readonly code: string
  /** The paths of the modules that went into it. */
  readonly modules: readonly string[]
  /** The modules that belong beside it, by their names. They import it as `browser.mjs`. */
  readonly others: ReadonlyMap<string, string>
}

/** How every bundle for pages and apps reads the sources. It has no plugin, so a page runs the text that the compiler has checked. */
export function pageInput(input: Readonly<Record<string, string>>): InputOptions {
  return {
    input,
    cwd: root,
    platform: 'browser',
    resolve: { conditionNames: ['browser', '@myelin/source', 'import'] },
    transform: { target: 'es2023' },
    optimization: { inlineConst: { mode: 'all', pass: 3 } },
    // Nothing of these modules may be left after what no page uses is dropped.
    external: /^node:/,
    treeshake: {
      moduleSideEffects: [{ external: true, sideEffects: false }],
      // The rules for the options of a call go when the call does. Constant limits need no check in a page.
      manualPureFunctions: ['is', 'assertLimits'],
    },
  }
}

export const pageOutput: OutputOptions = {
  minify: true,
  banner,
  // The notices of licences stay; hints for bundlers are of no use to a page.
  comments: { legal: true, annotation: false, jsdoc: false },
}

/** Writes `myelin/browser` to `file`, or a program of one module that uses it. */
export async function bundleBrowser(file: string, entry?: string): Promise<BrowserBundle> {
  const input = entry === undefined ? entries : { browser: entry }
  await using alone = await rolldown(pageInput({ browser: input.browser }))
  const plain = new Set((await alone.generate()).output[0].moduleIds)
  await using build = await rolldown({
    ...pageInput(input),
    preserveEntrySignatures: 'allow-extension',
  })
  const { output } = await build.generate({
    ...pageOutput,
    entryFileNames: '[name].mjs',
    // People copy the files that begin with "browser", and the guide names them.
    chunkFileNames: ({ moduleIds }) => {
      if (moduleIds.some((path) => /browser.src.features/.test(path))) return 'browser-shared.mjs'
      const isMigration = moduleIds.some((path) => /src.migrations/.test(path))
      return isMigration ? 'browser-migrations.mjs' : 'page-[name].mjs'
    },
    codeSplitting: {
      groups: [{ name: 'browser', test: (path) => plain.has(path) || messagePack.test(path) }],
    },
  })
  const chunks = output.filter((one) => one.type === 'chunk')
  const [own, ...others] = chunks.toSorted(
    (a, b) => +(b.name === 'browser') - +(a.name === 'browser'),
  )
  assert.deepEqual(own?.imports, [], 'a page loads one module, and none of Node.js')
  const foreign = others.flatMap(({ imports }) => imports).filter((one) => one.startsWith('node:'))
  assert.deepEqual(foreign, [], 'a page cannot import modules of Node.js')
  // It would fail only when a page gets there.
  const buffered = chunks
    .flatMap(({ modules }) => Object.entries(modules))
    .filter(
      ([path, { code }]) => !path.includes('node_modules') && /\bBuffer\.\w+\(/.test(code ?? ''),
    )
  assert.deepEqual(
    buffered.map(([path]) => path),
    [],
    'a page has no Buffer',
  )
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, own.code)
  return {
    code: own.code,
    modules: chunks.flatMap(({ moduleIds }) => moduleIds),
    others: new Map(others.map(({ fileName, code }) => [fileName, code])),
  }
}

/** Writes all modules for pages and apps into a folder. Resolves to the paths of the modules that went into them. */
export async function layWebModules(folder: string): Promise<readonly string[]> {
  const { modules, others } = await bundleBrowser(join(folder, 'browser.mjs'))
  for (const [name, code] of others) writeFileSync(join(folder, name), code)
  return modules
}
