// Onions and blinded routes of Lightning (BOLT 4), made and opened at each node.

import { globSync } from 'node:fs'
import { join } from 'node:path'
import { concatBytes, emptyBytes } from '@myelin/base'
import {
  blindedSecret,
  createBlindedRoute,
  createLightningOnion,
  findRecord,
  type LightningHop,
  openBlindedHop,
  openLightningOnion,
  withLength,
} from '@myelin/privacy/sphinx'
import { returnedFailure } from './bolt04-failure.ts'
import { all, expectBytes, failed, hex, judge, readJson, type Verdict } from './crypto-vectors.ts'
import type { CaseOutcome, Suite } from './suite.ts'

/** The record of a payload that holds what is sealed for a node, and the one with the first node's path key. */
const records = { sealed: 10, pathKey: 12, messageSealed: 4 } as const
const onionBytes = 1366

/** Each kind of file, by a field that the kinds before it do not have. */
const kinds: Readonly<Record<string, (file: string, path: string) => Iterable<CaseOutcome>>> = {
  errorpacket: returnedFailure,
  onionmessage: blindedMessage,
  unblind: blindedRoutes,
  decrypt: blindedPayment,
  decode: plainOnion,
}

export const bolt04Onion: Suite = {
  name: 'bolt04-onion',
  describes: 'onions with payloads of any length, their failures, and blinded routes',
  *run(directory) {
    for (const file of globSync('*.json', { cwd: directory }).sort()) {
      const path = join(directory, file)
      const fields = readJson<object>(path)
      const run = Object.entries(kinds).find(([field]) => field in fields)?.[1]
      if (run !== undefined) yield* run(file, path)
      else if ('generate' in fields)
        yield judge(file, 'all', () => failed('an unknown kind of file'))
    }
  },
}

interface Hop {
  readonly pubkey: string
  readonly payload: string
}

const hopOf = ({ pubkey, payload }: Hop): LightningHop => ({
  publicKey: hex(pubkey),
  payload: hex(payload),
})

function* plainOnion(file: string, path: string) {
  const { generate, onion, decode } = readJson<{
    readonly generate: {
      readonly session_key: string
      readonly associated_data: string
      readonly hops: readonly Hop[]
    }
    readonly onion: string
    readonly decode: readonly string[]
  }>(path)
  const about = hex(generate.associated_data)
  const hops = generate.hops.map(hopOf)
  yield judge(file, 'made', () =>
    expectBytes('onion', createLightningOnion(hops, hex(generate.session_key), about), hex(onion)),
  )
  yield judge(file, 'opened', () => {
    let passing: Uint8Array | undefined = hex(onion)
    for (const [i, secret] of decode.entries()) {
      if (passing === undefined) return failed(`the onion ends before node ${i}`)
      const opened = openLightningOnion(passing, hex(secret), about)
      if (!opened.ok) return failed(`node ${i}: ${opened.fault}`)
      const isSame = expectBytes(
        `payload ${i}`,
        opened.value.payload,
        hops[i]?.payload ?? emptyBytes,
      )
      if (isSame !== true) return isSame
      passing = opened.value.onion
    }
    return passing === undefined || failed('the last node finds another onion')
  })
}

interface RouteHop {
  readonly blinded_node_id: string
  readonly encrypted_data?: string
  readonly encrypted_recipient_data?: string
}

/** The hops of a route that was joined from two, each with a session key at its start. */
interface SourceHop {
  readonly session_key?: string
  readonly path_key_secret?: string
  readonly node_id?: string
  readonly encoded_tlvs?: string
}

function* blindedRoutes(file: string, path: string) {
  const { generate, route, unblind } = readJson<{
    readonly generate: { readonly hops: readonly SourceHop[] }
    readonly route: { readonly first_path_key: string; readonly hops: readonly RouteHop[] }
    readonly unblind: {
      readonly hops: readonly {
        readonly alias: string
        readonly node_privkey: string
        readonly path_key: string
        readonly blinded_privkey: string
        readonly decrypted_data: string
        readonly next_path_key: string
        readonly next_path_key_override?: string
      }[]
    }
  }>(path)
  const starts = generate.hops.flatMap(({ session_key }, i) => (session_key ? [i] : []))
  for (const [number, start] of starts.entries())
    yield judge(file, `made, part ${number}`, () => {
      const hops = generate.hops.slice(start, starts[number + 1])
      const nodes = hops.map(({ node_id = '', encoded_tlvs = '' }) => ({
        publicKey: hex(node_id),
        data: hex(encoded_tlvs),
      }))
      const made = createBlindedRoute(nodes, hex(hops[0]?.session_key ?? ''))
      if (made === undefined) return failed('refused, though valid')
      const expected = route.hops.slice(start, start + hops.length)
      return all(sameRoute(made.hops, expected), start > 0 || samePathKey(made.pathKey, route))
    })
  for (const [i, hop] of unblind.hops.entries())
    yield judge(file, `opened by ${hop.alias}`, () => {
      const sealed = hex(route.hops[i]?.encrypted_data ?? '')
      const opened = openBlindedHop(sealed, hex(hop.node_privkey), hex(hop.path_key))
      const next = hex(hop.next_path_key_override ?? hop.next_path_key)
      return all(
        expectBytes('data', opened?.data, hex(hop.decrypted_data)),
        expectBytes('private key', opened?.secret, hex(hop.blinded_privkey)),
        expectBytes('next path key', opened?.pathKey, next),
      )
    })
}

function samePathKey(made: Uint8Array, route: { readonly first_path_key: string }): Verdict {
  return expectBytes('path key', made, hex(route.first_path_key))
}

function sameRoute(
  made: readonly { readonly publicKey: Uint8Array; readonly sealed: Uint8Array }[],
  expected: readonly RouteHop[],
): Verdict {
  if (made.length !== expected.length) return failed('another number of nodes')
  return all(
    ...expected.flatMap(({ blinded_node_id, encrypted_data, encrypted_recipient_data }, i) => [
      expectBytes(`name ${i}`, made[i]?.publicKey, hex(blinded_node_id)),
      expectBytes(
        `data ${i}`,
        made[i]?.sealed,
        hex(encrypted_data ?? encrypted_recipient_data ?? ''),
      ),
    ]),
  )
}

function* blindedPayment(file: string, path: string) {
  const { generate, decrypt } = readJson<{
    readonly generate: {
      readonly session_key: string
      readonly associated_data: string
      readonly full_route: { readonly hops: readonly Hop[] }
      readonly onion: string
    }
    readonly decrypt: {
      readonly hops: readonly {
        readonly alias: string
        readonly onion: string
        readonly node_privkey: string
        readonly next_path_key?: string
      }[]
    }
  }>(path)
  const about = hex(generate.associated_data)
  const hops = generate.full_route.hops.map(hopOf)
  yield judge(file, 'made', () => {
    const made = createLightningOnion(hops, hex(generate.session_key), about)
    return expectBytes('onion', made, hex(generate.onion))
  })
  for (const [i, hop] of decrypt.hops.entries())
    yield judge(file, `opened by ${hop.alias}`, () => {
      const before = decrypt.hops[i - 1]?.next_path_key
      const own = hex(hop.node_privkey)
      // The first node of the blinded route has its own name, and finds its path key in the payload.
      const secret = before === undefined ? own : blindedSecret(own, hex(before))
      const opened = secret && openLightningOnion(hex(hop.onion), secret, about)
      if (!opened?.ok) return failed(opened?.fault ?? 'no key')
      const { payload, onion } = opened.value
      const next = decrypt.hops[i + 1]?.onion
      const isPassed =
        next === undefined ? onion === undefined : expectBytes('onion', onion, hex(next))
      const passed = isPassed === false ? failed('the last node finds another onion') : isPassed
      return all(
        expectBytes('payload', payload, hops[i]?.payload ?? emptyBytes),
        passed,
        hop.next_path_key === undefined || opensHop(payload, own, before, hop.next_path_key),
      )
    })
}

/** Whether the sealed part of a payload leads to the right path key. */
function opensHop(
  payload: Uint8Array,
  own: Uint8Array,
  before: string | undefined,
  next: string,
): Verdict {
  const content = payload.subarray(1)
  const sealed = findRecord(content, records.sealed)
  const pathKey = before === undefined ? findRecord(content, records.pathKey) : hex(before)
  const opened = sealed && pathKey && openBlindedHop(sealed, own, pathKey)
  return expectBytes('next path key', opened?.pathKey, hex(next))
}

function* blindedMessage(file: string, path: string) {
  const { generate, route, onionmessage, decrypt } = readJson<{
    readonly generate: {
      readonly session_key: string
      readonly hops: readonly (SourceHop & { readonly encrypted_data_tlv: string })[]
    }
    readonly route: { readonly first_path_key: string; readonly hops: readonly RouteHop[] }
    readonly onionmessage: { readonly unknown_tag_1: string; readonly onion_message_packet: string }
    readonly decrypt: {
      readonly hops: readonly {
        readonly alias: string
        readonly privkey: string
        readonly onion_message: string
      }[]
    }
  }>(path)
  const hello = hex(onionmessage.unknown_tag_1)
  yield judge(file, 'made', () => {
    const hops = route.hops.map(({ blinded_node_id, encrypted_recipient_data = '' }, i) => {
      const sealed = record(records.messageSealed, hex(encrypted_recipient_data))
      const isLast = i === route.hops.length - 1
      const payload = isLast ? concatBytes(record(1, hello), sealed) : sealed
      return { publicKey: hex(blinded_node_id), payload: withLength(payload) }
    })
    const made = createLightningOnion(hops, hex(generate.session_key), emptyBytes)
    return expectBytes('onion', made, hex(onionmessage.onion_message_packet))
  })
  for (const [i, hop] of decrypt.hops.entries())
    yield judge(file, `opened by ${hop.alias}`, () => {
      const own = hex(hop.privkey)
      const { pathKey, onion } = readMessage(hop.onion_message)
      const secret = blindedSecret(own, pathKey)
      const opened = secret && openLightningOnion(onion, secret, emptyBytes)
      if (!opened?.ok) return failed(opened?.fault ?? 'no key')
      const content = opened.value.payload.subarray(1)
      const sealed = findRecord(content, records.messageSealed) ?? emptyBytes
      const inner = openBlindedHop(sealed, own, pathKey)
      const expected = hex(generate.hops[i]?.encrypted_data_tlv ?? '')
      const next = decrypt.hops[i + 1]
      if (next === undefined)
        return all(
          expectBytes('data', inner?.data, expected),
          expectBytes('message', findRecord(content, 1), hello),
        )
      const passed = readMessage(next.onion_message)
      return all(
        expectBytes('data', inner?.data, expected),
        expectBytes('onion', opened.value.onion, passed.onion),
        expectBytes('next path key', inner?.pathKey, passed.pathKey),
      )
    })
}

function record(type: number, value: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(type), withLength(value))
}

/** A message between nodes: type(u16) · path key(33) · length(u16) · onion. */
function readMessage(text: string) {
  const bytes = hex(text)
  return { pathKey: bytes.subarray(2, 35), onion: bytes.subarray(37, 37 + onionBytes) }
}
