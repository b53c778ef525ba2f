// Joins an agent for web pages into one module, which a page loads as it is. The condition `browser` of the packages chooses what
// browsers have in place of the modules of Node.js.

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import { type Plugin, rolldown } from 'rolldown'

const root = resolve(import.meta.dirname, '..')

/** Older browsers lack the two symbols, by which `using` finds what it has to call. */
const banner = `Symbol.dispose ??= Symbol('Symbol.dispose')
Symbol.asyncDispose ??= Symbol('Symbol.asyncDispose')`

/** What takes the place of a module, or of a part of it, that no page uses. */
interface Stub {
  readonly path: RegExp
  /** The part that is replaced. Without it, the whole module is. */
  readonly part?: RegExp
  readonly code: string
}

const stubs: readonly Stub[] = [
  // Addresses load every encoding there is, for the hashes of certificates, which use one of these two.
  {
    path: /multiformats.dist.src.basics\.js$/,
    code: `import { base32 } from './bases/base32.js'
      import { base64url } from './bases/base64.js'
      export const bases = { base32, base64url }`,
  },
  // Addresses can name a peer by a content id, which no agent id is.
  {
    path: /multiformats.dist.src.cid\.js$/,
    code: `export const CID = { parse() { throw new Error('this is no agent id') } }`,
  },
  // Browsers have no Zstandard, so a page need not check its frames before it refuses them.
  {
    path: /packages.wire.*zstd\.ts$/,
    code: `export { zstdCompressSync as zstdCompress } from '#platform'
      export const zstdDecompress = () => ({ ok: false, fault: 'compression_unsupported' })`,
  },
  // An agent in a page has no way to ask for the reasons of a policy.
  {
    path: /packages.guard.src.explanation\.ts$/,
    code: `export function explainPolicy() { throw new Error('not in a page') }`,
  },
  // MessagePack is decoded one whole value at a time, without a cache for the keys of maps.
  {
    path: /CachedKeyDecoder\.mjs$/,
    code: 'export class CachedKeyDecoder { canBeCached() { return false } }',
  },
  {
    path: /msgpack.dist\.esm.Decoder\.mjs$/,
    part: /^ {4}(?:async )?\*?(?:appendBuffer|decodeMulti|decode\w*(?:Async|Stream))\([\s\S]*?^ {4}\}$/gm,
    code: '',
  },
  // Ed25519 brings its own square root, and X25519 needs none.
  {
    path: /curves.abstract.modular\.js$/,
    part: /^ {4}sqrt\(num\) \{[\s\S]*?^ {4}\}$/m,
    code: `sqrt() { throw new Error('not in a page') }`,
  },
  // A page listens on no port, so no address of a peer can be its own.
  {
    path: /packages.fabric.*dialer\.ts$/,
    part: /^ {2}#withoutOwn\([\s\S]*?^ {2}\}$/m,
    code: '#withoutOwn(_agent, addresses) { return addresses }',
  },
  // Nor does anyone call it, so it has no handshakes of callers to limit.
  {
    path: /packages.fabric.*handshake-limiter\.ts$/,
    code: `export class HandshakeLimiter {
      counts = { silent: 0, greeted: 0, admitted: 0, evicted: 0, refused: 0 }
      close() {}
    }`,
  },
  // The relations between limits are checked wherever the sources run.
  { path: /packages.*limits\.ts$/, part: /^assert\((?:.*\)|[\s\S]*?^\))$/gm, code: '' },
]

const stubbing: Plugin = {
  name: 'stubs',
  transform: (source, path) => {
    const stub = stubs.find((stub) => stub.path.test(path))
    return stub?.part === undefined ? stub?.code : source.replace(stub.part, stub.code)
  },
}

export interface BrowserBundle {
  readonly code: string
  /** The paths of the modules that went into it. */
  readonly modules: readonly string[]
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
    plugins: [stubbing],
    resolve: { conditionNames: ['browser', '@myelin/source', 'import'] },
    transform: { target: 'es2023' },
    optimization: { inlineConst: { mode: 'all', pass: 3 } },
    // Nothing of these modules may be left after what no page uses is dropped.
    external: /^node:/,
  })
  // The notices of licences stay; hints for bundlers are of no use to a page.
  const comments = { legal: true, annotation: false, jsdoc: false }
  const { output } = await build.write({ file, minify: true, banner, comments })
  const [{ code, imports, moduleIds }] = output
  assert.deepEqual(imports, [], 'a page cannot import modules of Node.js')
  return { code, modules: moduleIds }
}
