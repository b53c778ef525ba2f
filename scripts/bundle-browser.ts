// Joins an agent for web pages into one module, which a page loads as it is. The condition `browser` of the packages chooses what
// browsers have in place of the modules of Node.js.

import assert from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type InputOptions, type OutputOptions, type Plugin, rolldown } from 'rolldown'

const root = resolve(import.meta.dirname, '..')

/** The others take from the first whatever it has, so that the package holds one copy of it, and a program one of each class. */
const entries = {
  browser: 'packages/browser/src/index.ts',
  embedded: 'packages/browser/src/embedded/index.ts',
}

/** With groups and vaults, which would make the package too large. `npm run embed` writes them. */
export const allEntries: typeof entries & Readonly<Record<string, string>> = {
  ...entries,
  'browser-groups': 'packages/browser/src/features/groups.ts',
  'browser-vaults': 'packages/browser/src/features/vaults.ts',
}

/** Older browsers lack the two symbols, by which `using` finds what it has to call. */
const banner = `Symbol.dispose ??= Symbol('Symbol.dispose')
Symbol.asyncDispose ??= Symbol('Symbol.asyncDispose')`

/** What takes the place of a module, or of a part of it, that no page uses. */
interface Stub {
  readonly path: RegExp
  /** The part that is replaced. Without it, the whole module is. */
  readonly part?: RegExp
  readonly code: string
  /** Whether the page would break, and not only grow, if the part were not found. */
  readonly isRequired?: boolean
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
  // Texts of MessagePack are converted by the engine, short ones too.
  {
    path: /msgpack.dist\.esm.utils.utf8\.mjs$/,
    code: `const encoder = new TextEncoder(), decoder = new TextDecoder('utf-8', { ignoreBOM: true })
      export const utf8Count = (text) => encoder.encode(text).length
      export const utf8Encode = (text, bytes, at) => bytes.set(encoder.encode(text), at)
      export const utf8Decode = (bytes, at, length) => decoder.decode(bytes.subarray(at, at + length))`,
  },
  // Messages have a codec of extensions of their own, and the records of a home contain no extension.
  {
    path: /msgpack.dist\.esm.ExtensionCodec\.mjs$/,
    code: 'export const ExtensionCodec = { defaultCodec: { tryToEncode: () => null } }',
  },
  {
    path: /msgpack.dist\.esm.DecodeError\.mjs$/,
    code: 'export class DecodeError extends Error {}',
  },
  // Each value has an encoder and a decoder of its own, so none is entered twice and cloned.
  {
    path: /msgpack.dist\.esm.Encoder\.mjs$/,
    part: /^( +)(?:clone\(|encode\(|if \(this\.entered\))[\s\S]*?^\1\}$/gm,
    code: '',
  },
  // No caller gives the decoder limits, and no length exceeds its defaults. The scan of wire has the limits.
  {
    path: /msgpack.dist\.esm.Decoder\.mjs$/,
    part: /^( +)(?:clone\(|readArraySize\(|if \(this\.entered\)|if \(\w+ > this\.max)[\s\S]*?^\1\}$|^ +(?:this\.)?max\w+Length\b.*;$/gm,
    code: '',
  },
  // Nothing calls these methods of points, and a bundler keeps all methods of a class.
  {
    path: /curves.abstract.edwards\.js$/,
    part: /^ {8}(?:assertValidity|toMontgomery|toMontgomerySecret)\([\s\S]*?^ {8}\},?$/gm,
    code: '',
  },
  // A key of ML-KEM is used once, so none is prepared for many uses.
  { path: /post-quantum.ml-kem\.js$/, part: /^ {8}prepare: [\s\S]*?^ {8}\},$/m, code: '' },
  // Ed25519 brings its own square root, and X25519 needs none.
  {
    path: /curves.abstract.modular\.js$/,
    part: /^ {4}sqrt\(num\) \{[\s\S]*?^ {4}\}$/m,
    code: `sqrt() { throw new Error('not in a page') }`,
  },
  // Myelin has no P-256 in browsers: no such key can be made or read there.
  {
    path: /packages.crypto.src.public-keys.p256\.ts$/,
    code: `import { generateKeyPairSync as missing } from '#platform'
      const no = () => false
      export class P256KeyPair { static generate = missing; static fromSecret = missing }
      export const importP256 = () => undefined
      export { no as isAcceptableP256, no as verifyEcdsaP256, missing as importP256Secret, missing as pointOf }`,
  },
  // A page listens on no port, so no address of a peer can be its own.
  {
    path: /packages.fabric.*dialer\.ts$/,
    part: /^ {2}#withoutOwn\([\s\S]*?^ {2}\}$/m,
    code: '#withoutOwn(_agent, addresses) { return addresses }',
  },
  // Nor does anyone call it, so it needs nothing of the side that answers a handshake.
  {
    path: /packages.fabric.*reception\.ts$/,
    code: `export class Reception {
      addresses = []
      counts = { silent: 0, greeted: 0, admitted: 0, evicted: 0, refused: 0 }
      async listen() { throw new Error('not in a page') }
      async close() {}
    }`,
  },
  // Errors of the system reach no page, and a bundler keeps a table with a spread in it.
  {
    path: /packages.transport.src.errors\.ts$/,
    part: /^(const (?:systemFaults|faultFamilies)\b[^=]*=) ([\s\S]*?^\]\)?)$/gm,
    code: '$1 /* @__PURE__ */ (() => $2)()',
  },
  // Sessions use three patterns of Noise.
  {
    path: /packages.crypto.*patterns\.ts$/,
    part: /^ {2}(?!XK:|XX:|NN:)[A-Z1]+: '.*',$/gm,
    code: '',
  },
  // An agent in a page offers no datagrams, shows no access token, and has no mesh or gateway.
  {
    path: /packages.fabric.src.fabric\.ts$/,
    part: /^ {2}(?:async |get )?(?:handledTypes|doorway|datagramAddresses|datagrams|handleDatagrams|multicastGroup|joinMulticastGroup|showAccessToken|introduce|receiveStream|move|beforeLookup|findBy|findOtherwise|hideBy|deferBy|sessionsWith)\([\s\S]*?^ {2}\}$/gm,
    code: '',
  },
  {
    path: /packages.fabric.*connections\.ts$/,
    part: /^ {2}async move\([\s\S]*?^ {2}\}$/m,
    code: '',
  },
  // A WebSocket copies what it gets and makes its own system calls, so a page writes records one by one.
  {
    path: /packages.session.*record-output\.ts$/,
    code: `export class RecordOutput {
      #stream; #sealer; #record
      constructor(stream, sealer) { this.#stream = stream; this.#sealer = sealer }
      get isEmpty() { return !this.#record }
      add(plaintext, isCompressed) { this.#record = this.#sealer.seal(plaintext, isCompressed) }
      write() { const record = this.#record; this.#record = undefined; return this.#stream.write(record) }
    }`,
  },
  {
    path: /packages.session.*record-cipher\.ts$/,
    part: /^ {2}sealParts\([\s\S]*?^ {2}\}$/m,
    code: '',
  },
  // Nor does it send so fast that its queue needs batches, and it has no limit for its bandwidth.
  {
    path: /packages.session.*(?:sender|send-scheduler|outbox)\.ts$/,
    part: /^ {2}(#batch|#sendOneWithin|#sendWithin|pushFrame|advanceBatch)\([\s\S]*?^ {2}\}$/gm,
    code: '$1() {}',
    isRequired: true,
  },
  {
    path: /packages.session.*send-scheduler\.ts$/,
    part: /^ {2}#sendNext\([\s\S]*?^ {2}\}$/m,
    code: '#sendNext(next) { return this.#sendPart(next) }',
  },
  {
    path: /packages.session.*spare-buffers\.ts$/,
    code: 'export const takeSpare = (bytes) => new Uint8Array(bytes), keepSpare = () => {}',
  },
  {
    path: /packages.session.*(?:sender|send-scheduler)\.ts$/,
    part: /this\.#bandwidth\b(?! = )/g,
    code: 'undefined',
  },
  // Its cipher always decrypts into new memory.
  {
    path: /packages.session.*record-reader\.ts$/,
    part: /recycle\(record\)/,
    code: 'release(record)',
  },
  // The size of the module leaves no room for this warning.
  { path: /packages.wire.*emptied-value\.ts$/, code: 'export function warnOfEmptied() {}' },
  // A page has no discovery, so no name is ever pending.
  {
    path: /packages.fabric.*targets\.ts$/,
    part: /^ {2}(whenResolved|isPending|named)\(.*\{$[\s\S]*?^ {2}\}$/gm,
    code: '$1() {}',
  },
  // Nor does anything arrive before its program runs.
  {
    path: /packages.fabric.src.messages.dispatcher\.ts$/,
    part: /this\.defer\?\.\(/g,
    code: 'false && Boolean(',
  },
  // This shortcut is for files with many wrong settings.
  { path: /packages.base.src.nearest-name\.ts$/, part: /^ .*lettersOf\(.*$/gm, code: '' },
  // A page has no operator who changes its rules, and does not measure its memory.
  {
    path: /packages.(?:guard.src.(?:guard|response.restraints)|fabric.*shedding)\.ts$/,
    part: /^ {2}(?:replaceRules|endLoans|lift|relieve|refusesStranger)\([\s\S]*?^ {2}\}$/gm,
    code: '',
  },
  // Its handshakes make new keys and count their nonces themselves.
  {
    path: /packages.crypto.*(?:mlkem|cipher-state)\.ts$/,
    part: /^ {2}(?:static fromDecapsulationKey|setNonce|encryptWithAd)\([\s\S]*?^ {2}\}$/gm,
    code: '',
  },
  // Addresses are only read and written whole.
  {
    path: /multiaddr.dist.src.(?:multiaddr|registry)\.js$/,
    part: /^ {4}(?:encapsulate|decapsulate|decapsulateCode|equals|removeProtocol)\([\s\S]*?^ {4}\}$/gm,
    code: '',
  },
  // No transport takes the addresses of Tor.
  {
    path: /multiaddr.dist.src.utils\.js$/,
    part: /^(export function (?:onion3?2bytes|bytes2onion))\([\s\S]*?^\}$/gm,
    code: `$1() { throw new Error('not in a page') }`,
  },
  // Of the variants of these two encodings, addresses use one each.
  {
    path: /multiformats.dist.src.bases.base(?:32|64)\.js$/,
    part: /rfc4648\(/g,
    code: '/* @__PURE__ */ rfc4648(',
  },
  // The suites of groups run on what a page has in place of node:crypto.
  {
    path: /packages.groups.src.suite/,
    part: /'node:crypto'/,
    code: `'@myelin/crypto/browser'
      import { compareBytes } from '@myelin/base'
      const Buffer = { compare: compareBytes }`,
  },
  // No restore marks a vault in a page.
  {
    path: /packages.vault.*vault-progress\.ts$/,
    part: /^import .* from 'node:fs'$/m,
    code: 'const rmSync = () => {}, statSync = () => {}',
  },
  {
    path: /packages.vault.*vault-network\.ts$/,
    part: /^import .* from 'node:timers\/promises'$/m,
    code: 'const nextTurn = () => new Promise((go) => setTimeout(go, 0))',
  },
  // An engine cannot follow a transaction beyond its first `await`.
  {
    path: /packages.vault.src.*transactions\.ts$/,
    part: /^import .* from 'node:async_hooks'$/m,
    code: `import { AsyncLocalStorage } from ${JSON.stringify(resolve(root, 'packages/browser/src/features/async-context.ts'))}`,
  },
  // The relations between limits are checked wherever the sources run.
  { path: /packages.*limits\.ts$/, part: /^assert\((?:.*\)|[\s\S]*?^\))$/gm, code: '' },
]

const stubbing: Plugin = {
  name: 'stubs',
  transform: (source, path) => {
    let result: string | undefined
    for (const { part, code, isRequired } of stubs.filter((stub) => stub.path.test(path))) {
      if (part !== undefined && isRequired)
        assert.notEqual(source.search(part), -1, `${path} lacks ${part}`)
      result = part === undefined ? code : (result ?? source).replace(part, code)
    }
    return result
  },
}

export interface BrowserBundle {
  readonly code: string
  /** The paths of the modules that went into it. */
  readonly modules: readonly string[]
  /** The modules that belong beside it, by their names. They import it as `browser.mjs`. */
  readonly others: ReadonlyMap<string, string>
}

/** How every bundle for pages and apps reads the sources. */
export function pageInput(input: Readonly<Record<string, string>>): InputOptions {
  return {
    input,
    cwd: root,
    platform: 'browser',
    plugins: [stubbing],
    resolve: { conditionNames: ['browser', '@myelin/source', 'import'] },
    transform: { target: 'es2023' },
    optimization: { inlineConst: { mode: 'all', pass: 3 } },
    // Nothing of these modules may be left after what no page uses is dropped.
    external: /^node:/,
    treeshake: {
      moduleSideEffects: [{ external: true, sideEffects: false }],
      // The rules for the options of a call go when the call does.
      manualPureFunctions: ['guarantee', 'is'],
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
export async function bundleBrowser(
  file: string,
  entry: string | typeof entries = entries,
): Promise<BrowserBundle> {
  const input = typeof entry === 'string' ? { browser: entry } : entry
  await using alone = await rolldown(pageInput({ browser: input.browser }))
  const plain = new Set((await alone.generate()).output[0].moduleIds)
  await using build = await rolldown({
    ...pageInput(input),
    preserveEntrySignatures: 'allow-extension',
  })
  const { output } = await build.generate({
    ...pageOutput,
    entryFileNames: '[name].mjs',
    chunkFileNames: 'page-[name].mjs',
    codeSplitting: { groups: [{ name: 'browser', test: (path) => plain.has(path) }] },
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
      ([path, { code }]) =>
        /packages.(?!groups.src.suite)/.test(path) &&
        !path.includes('node_modules') &&
        /\bBuffer\.\w+\(/.test(code ?? ''),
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

/** Writes the modules for pages and apps, with groups and vaults, into a folder. */
export async function layWebModules(folder: string): Promise<void> {
  const { others } = await bundleBrowser(join(folder, 'browser.mjs'), allEntries)
  for (const [name, code] of others) writeFileSync(join(folder, name), code)
}
