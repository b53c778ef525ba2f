// Joins an agent for web pages into one module, which a page loads as it is. The condition `browser` of the packages chooses what
// browsers have in place of the modules of Node.js.

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { type Plugin, rolldown } from 'rolldown'

const root = resolve(import.meta.dirname, '..')

/** Older browsers lack the two symbols, by which `using` finds what it has to call. */
const banner = `Symbol.dispose ??= Symbol('Symbol.dispose')
Symbol.asyncDispose ??= Symbol('Symbol.asyncDispose')`

/** Addresses load every encoding there is, for the hashes of certificates, which are written in one of these two. */
const fewBases: Plugin = {
  name: 'few-bases',
  load: (path) =>
    /multiformats.dist.src.basics\.js$/.test(path)
      ? `import { base32 } from './bases/base32.js'
        import { base64url } from './bases/base64.js'
        export const bases = { base32, base64url }`
      : undefined,
}

/** Addresses can name a peer by a content id, which no agent id is. */
const noContentIds: Plugin = {
  name: 'no-content-ids',
  load: (path) =>
    /multiformats.dist.src.cid\.js$/.test(path)
      ? `export const CID = { parse() { throw new Error('this is no agent id') } }`
      : undefined,
}

/** Browsers have no Zstandard, so a page need not check its frames before it refuses them. */
const noZstandard: Plugin = {
  name: 'no-zstandard',
  load: (path) =>
    /packages.wire.*zstd\.ts$/.test(path)
      ? `export { zstdCompressSync as zstdCompress } from '#platform'
        export const zstdDecompress = () => ({ ok: false, fault: 'compression_unsupported' })`
      : undefined,
}

/** An agent in a page has no way to ask for the reasons of a policy, and decodes few keys of maps. */
const noExtras: Plugin = {
  name: 'no-extras',
  load: (path) => {
    if (/packages.guard.src.explanation\.ts$/.test(path))
      return `export function explainPolicy() { throw new Error('not in a page') }`
    return /CachedKeyDecoder\.mjs$/.test(path)
      ? 'export class CachedKeyDecoder { canBeCached() { return false } }'
      : undefined
  },
}

/** The relations between limits are checked wherever the sources run, so a page need not load them. */
const checkedLimits: Plugin = {
  name: 'checked-limits',
  transform: (code, path) =>
    /packages.*limits\.ts$/.test(path)
      ? code.replace(/^assert\((?:.*\)|[\s\S]*?^\))$/gm, '')
      : undefined,
}

export interface BrowserBundle {
  readonly code: string
  /** The folders of the packages of others that are in it. */
  readonly packages: readonly string[]
}

/** Writes the module to `file`. */
export async function bundleBrowser(
  file: string,
  entry = 'packages/browser/src/index.ts',
): Promise<BrowserBundle> {
  await using build = await rolldown({
    input: resolve(root, entry),
    cwd: root,
    platform: 'browser',
    plugins: [fewBases, noContentIds, noZstandard, noExtras, checkedLimits],
    resolve: { conditionNames: ['browser', '@myelin/source', 'import'] },
    transform: { target: 'es2023' },
    // Nothing of these modules may be left after what no page uses is dropped.
    external: /^node:/,
  })
  const { output } = await build.write({ file, minify: true, banner })
  const [{ code, imports, moduleIds }] = output
  assert.deepEqual(imports, [], 'a page cannot import modules of Node.js')
  const folders = moduleIds.flatMap(
    (path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? [],
  )
  return { code, packages: [...new Set(folders)] }
}
