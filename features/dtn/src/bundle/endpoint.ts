// Endpoint ids (RFC 9171 §4.2.5.1) as text: `dtn://node/demux`, `dtn:none`, `ipn:node.service`. A
// decoded id encodes to the same bytes, because signatures cover them.
//
// Since RFC 9758, the node number of `ipn` has an allocator, and two forms have the same meaning:
// `ipn:allocator.node.service`, which is three numbers in CBOR too, and `ipn:number.service` with
// both packed into one 64-bit number. `plainEndpoint` returns the latter.

import type { ByteWriter } from '@myelin/base'
import type { CborReader } from '@myelin/wire/cbor'
import { majorTypes, writeArray, writeText, writeUint } from '@myelin/wire/cbor'
import { DtnError } from '../errors.ts'
import { endpointBytesMax } from '../limits.ts'

/** The text of an endpoint id. */
export type Endpoint = `dtn:${string}` | `ipn:${string}`

/**
 * The null endpoint: the source of an anonymous bundle. As a report address it means that no
 * reports are wanted.
 */
export const nobody: Endpoint = 'dtn:none'

const schemes = { dtn: 1, ipn: 2 } as const
/**
 * The node name and demux of RFC 9171 §4.2.5.1.1. Other programs also leave out the slash after the
 * name.
 */
const dtnForm = /^\/\/[!-.0-~]+(?:\/[!-~]*)?$/
/** Drafts of the RFC had no slashes before the name, and programs of that time write `dtn:node/demux`. */
const draftForm = /^[!-.0-~]+(?:\/[!-~]*)?$/
const ipnForm = /^(?:(0|[1-9]\d{0,9})\.)?(0|[1-9]\d{0,19})\.(0|[1-9]\d{0,19})$/
const u32Max = 2n ** 32n - 1n
const u64Max = 2n ** 64n - 1n

/** Whether the text is a valid endpoint id. */
export function isEndpoint(text: string): text is Endpoint {
  if (text === nobody) return true
  const rest = text.slice(4)
  if (text.startsWith('dtn:')) return rest.length <= endpointBytesMax && dtnForm.test(rest)
  return text.startsWith('ipn:') && numbersOf(rest) !== undefined
}

/** The id of its node, with three more slashes, has to be within the bound too. */
function isOfDraft(endpoint: string): boolean {
  if (!endpoint.startsWith('dtn:') || endpoint === nobody) return false
  const rest = endpoint.slice(4)
  return rest.length + 3 <= endpointBytesMax && draftForm.test(rest)
}

/** Returns an id that was read in the form of the drafts in that of the RFC, and any other as it is. */
export function standardEndpoint(endpoint: Endpoint): Endpoint {
  return isOfDraft(endpoint) ? `dtn://${endpoint.slice(4)}` : endpoint
}

/** Throws `DTN_BUNDLE` if `isEndpoint` refuses the id. */
export function requireEndpoint(endpoint: Endpoint): void {
  if (isEndpoint(endpoint)) return
  const text = 'an endpoint must have the form dtn://node/demux, ipn:node.service or dtn:none'
  throw new DtnError('DTN_BUNDLE', text, { kind: 'usage' })
}

/** Returns the allocator (0 if there is none) with the node as one number, and the service. */
function numbersOf(rest: string): readonly [node: bigint, service: bigint] | undefined {
  const [, allocator, node, service] = ipnForm.exec(rest) ?? []
  if (node === undefined || service === undefined) return undefined
  const [high, low] = [BigInt(allocator ?? 0), BigInt(node)]
  if (high > u32Max || low > (allocator === undefined ? u64Max : u32Max)) return undefined
  return BigInt(service) > u64Max ? undefined : [(high << 32n) | low, BigInt(service)]
}

/** Returns one text for each endpoint, so that equal endpoints can be compared. */
export function plainEndpoint(endpoint: Endpoint): Endpoint {
  if (!endpoint.startsWith('ipn:')) return standardEndpoint(endpoint)
  const numbers = numbersOf(endpoint.slice(4))
  return numbers === undefined ? endpoint : `ipn:${numbers[0]}.${numbers[1]}`
}

/** Whether the id stands for a node, and not for an endpoint on it. */
export function isNode(endpoint: Endpoint): boolean {
  return nodeOf(endpoint) === plainEndpoint(endpoint)
}

/**
 * Returns the node of an endpoint: `dtn://gate/` for `dtn://gate/mail`, `ipn:7.0` for `ipn:7.42`.
 */
export function nodeOf(endpoint: Endpoint): Endpoint {
  if (endpoint === nobody) return nobody
  if (endpoint.startsWith('ipn:')) {
    const plain = plainEndpoint(endpoint)
    return `${plain.slice(0, plain.indexOf('.'))}.0` as Endpoint
  }
  const standard = standardEndpoint(endpoint)
  const end = standard.indexOf('/', 6)
  return `${end < 0 ? standard : standard.slice(0, end)}/` as Endpoint
}

/** Returns undefined for a malformed id. The reader may or may not have a fault then. */
export function readEndpoint(reader: CborReader): Endpoint | undefined {
  if (reader.array(2) !== 2) return undefined
  const scheme = reader.uint()
  if (scheme === schemes.ipn) {
    const length = reader.array(3)
    if (length < 2) return undefined
    const numbers = Array.from({ length }, () => reader.uint())
    const endpoint = `ipn:${numbers.join('.')}`
    return isEndpoint(endpoint) ? endpoint : undefined
  }
  if (scheme !== schemes.dtn) return undefined
  if (reader.peekMajor() === majorTypes.uint) return reader.uint() === 0 ? nobody : undefined
  const rest = reader.text(endpointBytesMax)
  return dtnForm.test(rest) || isOfDraft(`dtn:${rest}`) ? `dtn:${rest}` : undefined
}

/** Throws `DTN_BUNDLE` for an id that `readEndpoint` would refuse. */
export function writeEndpoint(writer: ByteWriter, endpoint: Endpoint): void {
  requireEndpoint(standardEndpoint(endpoint))
  writeArray(writer, 2)
  const rest = endpoint.slice(4)
  if (endpoint.startsWith('ipn:')) {
    const numbers = rest.split('.')
    writeUint(writer, schemes.ipn)
    writeArray(writer, numbers.length)
    for (const number of numbers) writeUint(writer, BigInt(number))
    return
  }
  writeUint(writer, schemes.dtn)
  if (endpoint === nobody) writeUint(writer, 0)
  else writeText(writer, rest)
}
