// What a bare engine gets in place of the globals of the web, against those of Node.js.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as fc from 'fast-check'
import * as signals from '../src/embedded/globals/abort.ts'
import { Ip6Url } from '../src/embedded/globals/ip6-url.ts'
import * as own from '../src/embedded/globals/text.ts'

function outcome(work: () => unknown): unknown {
  try {
    return work()
  } catch {
    return 'throws'
  }
}

async function agree<Input>(
  inputs: fc.Arbitrary<Input>,
  ...both: ((input: Input) => unknown)[]
): Promise<void> {
  const same = (input: Input) => {
    const [ours, theirs] = both.map((work) => outcome(() => work(input)))
    assert.deepEqual(ours, theirs)
  }
  await fc.assert(fc.property(inputs, same), { numRuns: 300 })
}

const joined = (...pieces: string[]) =>
  fc.array(fc.constantFrom(...pieces), { maxLength: 10 }).map((all) => all.join(''))

test('texts become the same UTF-8, also where they do not fit', async () => {
  const inputs = fc.tuple(joined('a', '%', '\0', 'é', '€', '🙂', '\ud83d', '\ude42'), fc.nat(24))
  const by = (encoder: own.TextEncoder) => (input: [string, number]) => {
    const target = new Uint8Array(input[1])
    return [encoder.encode(input[0]), { ...encoder.encodeInto(input[0], target) }, target]
  }
  await agree(inputs, by(new own.TextEncoder()), by(new TextEncoder()))
})

test('bytes become the same text, and are refused alike', async () => {
  const pieces = '25 41 80 bf c0 c2 e0 a0 ed 9f f0 90 f4 8f f5 efbbbf c3a9 f09f9982'.split(' ')
  const inputs = fc.tuple(joined(...pieces), fc.boolean(), fc.boolean())
  const by =
    (Decoder: typeof own.TextDecoder | typeof TextDecoder) =>
    ([hex, fatal, ignoreBOM]: [string, boolean, boolean]) =>
      new Decoder('utf-8', { fatal, ignoreBOM }).decode(Buffer.from(hex, 'hex'))
  await agree(inputs, by(own.TextDecoder), by(TextDecoder))
})

test('so do bytes of UTF-16', async () => {
  const by = (Decoder: typeof own.TextDecoder | typeof TextDecoder) => (hex: string) =>
    new Decoder('utf-16be', { fatal: true, ignoreBOM: true }).decode(Buffer.from(hex, 'hex'))
  await agree(
    joined('0041', '0a0d', 'feff', 'd83dde42', 'd83d', '00'),
    by(own.TextDecoder),
    by(TextDecoder),
  )
})

test('base64 is written and read alike', async () => {
  await agree(joined('a', '\n', '\xff', '\0', 'xyz', '€'), own.btoa, btoa)
  await agree(joined('QQ', 'QUJD', '/', '+9', '=', ' ', '-'), own.atob, atob)
})

test('IPv6 addresses get the same short form', async () => {
  const group = fc.constantFrom('0', '0', '0000', '1', 'Ab', '00f0')
  const groups = (minLength: number, maxLength: number) =>
    fc.array(group, { minLength, maxLength }).map((all) => all.join(':'))
  const ending = fc.constantFrom('', '', '', ':1.2.3.4', ':1.2.3.256', ':01.2.3.4', '::', ':12345')
  const short = fc.tuple(groups(0, 5), groups(0, 4)).map((halves) => halves.join('::'))
  const inputs = fc.tuple(fc.oneof(groups(6, 9), short), ending).map((all) => all.join(''))
  const by = (Url: new (url: string) => { hostname: string }) => (host: string) =>
    new Url(`http://[${host}]`).hostname
  await agree(inputs, by(Ip6Url), by(URL))
})

test('signals abort in the same order and for the same reasons', async () => {
  const steps = fc.array(fc.tuple(fc.nat(3), fc.nat(), fc.nat()), { size: 'medium' })
  const by = (kit: typeof signals) => (all: [number, number, number][]) => {
    const controllers = [0, 1, 2].map(() => new kit.AbortController())
    const made = controllers.map(({ signal }) => signal)
    const heard: unknown[] = []
    const listeners = [0, 1].map((i) => (event: { target: signals.AbortSignal }) => {
      heard.push([i, made.indexOf(event.target), made.map(({ aborted }) => aborted)])
    })
    const at = <One>(list: One[], i: number) => list[i % list.length] as One
    for (const [kind, a, b] of all) {
      if (kind === 0) made.push(kit.AbortSignal.any([at(made, a), at(made, b)]))
      else if (kind === 1) at(made, a).addEventListener('abort', at(listeners, b))
      else if (kind === 2) at(made, a).removeEventListener('abort', at(listeners, b))
      else if (b % 4 === 0) at(controllers, a).abort(b)
    }
    for (const controller of controllers) controller.abort()
    const reasons = made.map(({ reason }) => (reason as Error).name ?? reason)
    return [heard, reasons, outcome(() => at(made, 0).throwIfAborted())]
  }
  await agree(steps, by(signals), by(globalThis as never))
})
