// What the module for web pages leaves out of the sources and their dependencies, to stay small.

import assert from 'node:assert/strict'
import { resolve } from 'node:path'
import type { Plugin } from 'rolldown'

const root = resolve(import.meta.dirname, '..')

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
    part: /^ {2}(?:async |get )?(?:handledTypes|doorway|datagramAddresses|datagrams|handleDatagrams|multicastGroup|joinMulticastGroup|showAccessToken|introduce|receiveStream|move|beforeLookup|findBy|findOtherwise|hideBy|sessionsWith)\([\s\S]*?^ {2}\}$/gm,
    code: '',
  },
  {
    path: /packages.fabric.src.messages.dispatcher\.ts$/,
    part: /^ {2}get types\([\s\S]*?^ {2}\}$/m,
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
    part: /^ {2}(#batch|#sendOneWithin|#sendWithin|pushFrame|advanceBatch|first)\([\s\S]*?^ {2}\}$/gm,
    code: '',
    isRequired: true,
  },
  {
    path: /packages.session.*send-scheduler\.ts$/,
    part: /^ {2}#sendNext\([\s\S]*?^ {2}\}$/m,
    code: '#sendNext(next) { return this.#sendPart(next) }',
  },
  // Nor does it frame a publication once for many subscribers, or read messages in runs.
  {
    path: /packages.fabric.*publisher\.ts$/,
    part: /^.*(?:#burst\b|PublicationBurst|if \(batched > 0\)).*$/gm,
    code: '',
  },
  {
    path: /packages.(?:session|fabric|guard).*\b(?:lasting-session|lifecycle|liveness|outgoing|sender|outbox|record-writer|record-reader|frame-router|receiver|dispatcher|handler-runs|subscriptions|pacer|gate)\.ts$/,
    part: /^ {2}(?:get (?:outgoing|isLingering|batchedBytesMax|messageBytesMax|revision)|prepareToShare|share|unshare|postFrames|sendFrames|pushFrames|#batchFor|addRecord|runReceived|routeOf|dispatchRun|runAtOnce|holdsBack|incomingRun)\([\s\S]*?^ {2}\}$|^ +this\S*\.shared\?\.end\(\)$|^ +(?:this\.)?runPause = 0$/gm,
    code: '',
  },
  { path: /packages.fabric.src.intake\.ts$/, part: /^ {4}run: [\s\S]*?^ {4}\},$/m, code: '' },
  {
    path: /packages.wire.*frame-reader\.ts$/,
    part: /^ {2}if \(flags === 0 &&[\s\S]*?^ {2}\}$/m,
    code: '',
  },
  // Without `deferLast`, no record waits for the end of a turn.
  {
    path: /packages.session.*record-writer\.ts$/,
    part: /^ {2}#countPrompt\([\s\S]*?^ {2}\}$|this\.#countPrompt\(\)|^ +else if .*lingerMsMax\)\n.*$|if \(this\.#promptRecords < \w+\)|^ {2}#(?:promptRecords|endTurn)\b.*$/gm,
    code: '',
  },
  {
    path: /packages.session.*spare-buffers\.ts$/,
    code: 'export const takeSpare = (bytes) => new Uint8Array(bytes), keepSpare = () => {}',
  },
  {
    path: /packages.session.*(?:sender|send-scheduler)\.ts$/,
    part: /this\.#bandwidth\b(?! = )|this\.#(?:batch|sendOneWithin)\([^)]*\)/g,
    code: 'undefined',
  },
  {
    path: /packages.session.*send-scheduler\.ts$/,
    part: /^ {2}sendStream\([\s\S]*?^ {2}\}$/m,
    code: 'sendStream() { return this.#streams.sendOne(this.#writer, this.#credit) }',
  },
  {
    path: /packages.session.*(?:sender|send-scheduler|outbox)\.ts$/,
    part: /^ +(?:this\.|readonly )?(?:#batch|#isBatchLast|#bandwidth|shared)(?::| =) .*$| && !this\.shared/gm,
    code: '',
  },
  // Its cipher always decrypts into new memory.
  {
    path: /packages.session.*record-reader\.ts$/,
    part: /recycle\(record\)/,
    code: 'release(record)',
  },
  // Nor does it ask for garbage collections.
  {
    path: /packages.session.*record-reader\.ts$/,
    part: /^.*(?:#copiedBytes|madeBytes).*$/gm,
    code: '',
  },
  // The size of the module leaves no room for this warning.
  { path: /packages.wire.*emptied-value\.ts$/, code: 'export function warnOfEmptied() {}' },
  // A page has no discovery, so no name is ever pending.
  {
    path: /packages.fabric.*targets\.ts$/,
    part: /^ {2}(whenResolved|isPending|named)\(.*\{$[\s\S]*?^ {2}\}$/gm,
    code: '$1() {}',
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

export const stubbing: Plugin = {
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
