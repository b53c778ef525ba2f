// Bundle Protocol 7 (RFC 9171) and its security blocks: bundles of other implementations decode and are encoded again
// to the same bytes; the examples of RFC 9173 are made from their parts, and opened with their keys.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { equalBytes, type Random, utf8Encode } from '@myelin/base'
import {
  addConfidentiality,
  addIntegrity,
  type Bundle,
  checkIntegrity,
  crcTypes,
  createBundle,
  decodeBundle,
  encodeBundle,
  encodeSecurityBlock,
  payloadOf,
  readExtensions,
  removeConfidentiality,
  sealTarget,
  securityContexts,
} from '@myelin/dtn'
import { withStandardBlocks } from './bpv7-drafts.ts'
import {
  all,
  expectBytes,
  failed,
  hex,
  judge,
  readJson,
  skipped,
  type Verdict,
} from './crypto-vectors.ts'
import type { Suite } from './suite.ts'

const bundlesFile = 'bundles.json'
const examplesFile = 'rfc9173.json'

interface Example {
  readonly case: string
  readonly strings: readonly { readonly name: string; readonly value: string }[]
}

export const bpv7Bpsec: Suite = {
  name: 'bpv7-bpsec',
  describes: 'bundles of others byte for byte; integrity and confidentiality blocks of RFC 9173',
  *run(directory) {
    const bundles = join(directory, bundlesFile)
    if (existsSync(bundles)) {
      const cases = readJson<{ from: string; hex: string }[]>(bundles)
      for (const [i, one] of cases.entries()) {
        yield judge(bundlesFile, `${i} (${one.from})`, () => checkBundle(hex(one.hex)))
      }
    }
    const examples = join(directory, examplesFile)
    if (!existsSync(examples)) return
    for (const one of readJson<Example[]>(examples)) {
      yield judge(examplesFile, one.case, () => {
        const key = Object.keys(exampleChecks).find((part) => one.case.includes(part))
        return (
          exampleChecks[key ?? '']?.(one) ?? skipped('an example that this suite does not know')
        )
      })
    }
  },
}

function checkBundle(bytes: Uint8Array): Verdict {
  const decoded = decodeBundle(bytes)
  if (!decoded.ok) {
    // All but the form of its blocks is checked before a bundle of a draft is skipped.
    const standard = withStandardBlocks(bytes)
    if (standard === undefined) return failed(`refused: ${decoded.fault}`)
    return all(
      checkBundle(standard),
      skipped('its blocks break RFC 9171 §4.1 or §4.3.2, see spec/bundle-formats.md'),
    )
  }
  const extensions = readExtensions(decoded.value)
  if (typeof extensions === 'string') return failed(`extensions refused: ${extensions}`)
  return expectBytes('encoding', encodeBundle(decoded.value), bytes)
}

// Keys and vectors that RFC 9173 prints in its appendix A.
const integrityKey = hex('1a2b1a2b1a2b1a2b1a2b1a2b1a2b1a2b')
const contentKey = hex('71776572747975696f70617364666768')
const longContentKey = new Uint8Array([...contentKey, ...contentKey])
const wrappingKey = hex('6162636465666768696a6b6c6d6e6f70')
const vector = hex('5477656c7665313231323132')
const vectorOnly: Random = {
  fill: (target) => {
    target.set(vector)
    return target
  },
}

const source = 'ipn:2.1'
const withoutScope = 0
const wholeScope = 7

const exampleChecks: Readonly<Record<string, (example: Example) => Verdict>> = {
  SimpleIntegrity: (example) => {
    const bare = exampleBundle(example)
    const options = {
      source,
      key: integrityKey,
      targets: [1],
      bits: 512,
      scope: withoutScope,
    } as const
    const bundle = addIntegrity(bare, { ...options, number: 2 })
    return all(
      expectBytes('bare bundle', encodeBundle(bare), bytesOf(example, 'SerializedBundle')),
      expectBytes('bundle', encodeBundle(bundle), secured(example)),
      isProved(bundle),
    )
  },
  SimpleConfidentiality: (example) => {
    const bare = exampleBundle(example)
    const bundle = addConfidentiality(bare, {
      source,
      key: contentKey,
      random: vectorOnly,
      scope: withoutScope,
      wrapWith: wrappingKey,
      number: 2,
    })
    return all(
      expectBytes('bundle', encodeBundle(bundle), secured(example)),
      isOpened(secured(example), wrappingKey, bare),
    )
  },
  FullScope: (example) => {
    const bare = exampleBundle(example)
    const options = { source, key: integrityKey, targets: [1], bits: 384, number: 3 } as const
    const signed = addIntegrity(bare, options)
    return all(
      expectBytes('bundle', encodeBundle(sealTogether(signed)), secured(example)),
      isOpened(secured(example), longContentKey, signed),
      isProved(signed),
    )
  },
}

/** One block over the integrity block and the payload, as the example has it and we never write it. */
function sealTogether(bundle: Bundle): Bundle {
  const security = { type: 12, number: 2, flags: 1 }
  const sealed = bundle.blocks.map((target) => ({
    target,
    ...sealTarget(bundle, { target, security, scope: wholeScope, key: longContentKey, vector }),
  }))
  const data = encodeSecurityBlock({
    targets: sealed.map(({ target }) => target.number),
    context: securityContexts.aesGcm,
    source,
    parameters: [
      [1, vector],
      [2, 3],
      [4, wholeScope],
    ],
    results: sealed.map(({ tag }) => [[1, tag]]),
  })
  const blocks = sealed.map(({ target, ciphertext }) => ({ ...target, data: ciphertext }))
  return { ...bundle, blocks: blocks.toSpliced(1, 0, { ...security, crc: crcTypes.none, data }) }
}

function isProved(bundle: Bundle): Verdict {
  const proved = checkIntegrity(bundle, () => integrityKey)
  if (!proved.ok) return failed(`integrity refused: ${proved.fault}`)
  return proved.value.get(1) === source || failed('the payload is not proved')
}

function isOpened(bytes: Uint8Array, key: Uint8Array, expected: Bundle): Verdict {
  const decoded = decodeBundle(bytes)
  if (!decoded.ok) return failed(`refused: ${decoded.fault}`)
  const opened = removeConfidentiality(decoded.value, () => key)
  if (!opened.ok) return failed(`not decrypted: ${opened.fault}`)
  return equalBytes(payloadOf(opened.value).data, payloadOf(expected).data)
    ? expectBytes('decrypted bundle', encodeBundle(opened.value), encodeBundle(expected))
    : failed('decrypts to another payload')
}

function exampleBundle(example: Example): Bundle {
  const payload = example.strings.find(({ name }) => name === 'payloadString')?.value ?? ''
  return createBundle({
    source,
    destination: 'ipn:1.2',
    reportTo: source,
    created: { timeMs: 0, sequence: 40 },
    lifetimeMs: 1_000_000,
    crc: crcTypes.none,
    payload: utf8Encode(payload),
  })
}

function bytesOf({ strings }: Example, name: string): Uint8Array {
  return hex(strings.find((one) => one.name.includes(name))?.value ?? '')
}

/** The bundle with its security blocks: the last of the example's strings. */
function secured({ strings }: Example): Uint8Array {
  return hex(strings.at(-1)?.value ?? '')
}
