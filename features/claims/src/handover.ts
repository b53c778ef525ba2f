// What the members of a register leave to its successor. A member stops voting for good, and then signs
// all that it knows to be decided, all that it may have voted for, and the members of the successor.
//
// A decision has the votes of a quorum, and so has a succession. Two quorums share an honest member, so
// whatever was granted, or still can be, is in one of the handovers; and no two successors can have
// different members. Pure.

import {
  base64urlDecode,
  base64urlEncode,
  err,
  hexEncode,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import {
  type DagRecord,
  decodeDagMessage,
  encodeDagMessage,
  isDecidedBy,
  isVertexBy,
  quorumOf,
  type Vertex,
} from '@myelin/consensus'
import { sha256 } from '@myelin/crypto'
import { parseAgentId } from '@myelin/identity'
import { memberKeys, registerName } from './claim-proof.ts'
import { Heritage, type Inherited, mergeOpen } from './heritage.ts'
import { unpinnedChecks } from './hybrid-keys.ts'

/** It is JSON, and may be shown to anybody who may know the claims. */
export interface Handover {
  readonly version: 1
  /** The register that has ended. */
  readonly members: readonly string[]
  readonly isPostQuantum: boolean
  readonly lineage: string
  readonly inherited: readonly Inherited[]
  readonly successors: readonly string[]
  /** Certificates and undecided claims, in base64url. */
  readonly claims: readonly string[]
  readonly by: string
  readonly signature: string
}

export interface Succession {
  /** The name of the register that has ended. */
  readonly after: string
  readonly lineage: string
  readonly inherited: readonly Inherited[]
}

type Unsigned = Omit<Handover, 'signature'>

export function signHandover(
  head: Omit<Unsigned, 'version' | 'claims'>,
  records: Iterable<DagRecord>,
  sign: (bytes: Uint8Array) => Uint8Array,
): Handover {
  const claims = [...records].flatMap((record) =>
    record.kind === 'decided' || record.kind === 'vertex'
      ? [base64urlEncode(encodeDagMessage(record))]
      : [],
  )
  const unsigned = { version: 1, ...head, claims } as const
  return { ...unsigned, signature: base64urlEncode(sign(signedBytes(unsigned))) }
}

/** Returns what a successor with these members begins with, or what is wrong, for people. */
export function readSuccession(
  given: readonly unknown[],
  successors: readonly string[],
): Result<Succession, string> {
  const bad = given.findIndex((one) => !isGenuine(one))
  if (bad >= 0) return err(`handover ${bad + 1} is malformed, or not signed by a member`)
  const handovers = given as readonly Handover[]
  const [first] = handovers
  if (first === undefined) return err('name the handovers of the register that has ended')
  const after = nameOf(first)
  const origin = (one: Handover) => JSON.stringify([nameOf(one), one.inherited])
  if (handovers.some((one) => origin(one) !== origin(first)))
    return err('the handovers are of different registers')
  const other = handovers.find((one) => `${one.successors}` !== `${[...successors].sort()}`)
  if (other !== undefined)
    return err(`${other.by} has handed over to other members: ${other.successors.join(' ')}`)
  const { size } = new Set(handovers.map(({ by }) => by))
  const needed = quorumOf(first.members.length)
  if (size < needed)
    return err(`it takes the handovers of ${needed} members, and these are of ${size}`)
  const inherited = inheritedOf(first, handovers)
  const lineage = hexEncode(sha256(utf8Encode(JSON.stringify([after, inherited]))))
  return ok({ after, lineage, inherited })
}

function inheritedOf(register: Handover, handovers: readonly Handover[]): readonly Inherited[] {
  const { members, inherited } = register
  const keys = { ...checksOf(register), sign: () => new Uint8Array(0) }
  const signer = { members, name: nameOf(register), keys }
  const decided = new Map<string, Vertex>()
  const open: Vertex[] = []
  for (const text of new Set(handovers.flatMap(({ claims }) => claims))) {
    const decoded = decodeDagMessage(base64urlDecode(text) ?? new Uint8Array(0))
    if (!decoded.ok) continue
    const { value: message } = decoded
    if (message.kind === 'vertex' && isVertexBy(signer, message.vertex)) open.push(message.vertex)
    if (message.kind !== 'decided') continue
    const { vertex } = message.decided
    const isLater = vertex.version > (decided.get(vertex.key)?.version ?? 0)
    if (isLater && isDecidedBy(signer, message.decided)) decided.set(vertex.key, vertex)
  }
  const heritage = new Heritage(inherited, members)
  const next = open.filter((vertex) => {
    const before = decided.get(vertex.key)
    return vertex.version === (before?.version ?? 0) + 1 && heritage.allows(vertex, before)
  })
  const rows = new Map(inherited.map((row) => [row.key, row]))
  for (const [key, vertex] of decided) rows.set(key, mergeOpen([vertex]))
  for (const [key, rivals] of Map.groupBy(next, ({ key }) => key)) rows.set(key, mergeOpen(rivals))
  return [...rows.values()].sort((a, b) => (a.key < b.key ? -1 : 1))
}

function isGenuine(given: unknown): given is Handover {
  const one = (given ?? {}) as Handover
  const isText = (value: unknown) => typeof value === 'string'
  const isRow = (row: Inherited) => [row?.key, row?.value, row?.author].every(isText)
  const isWhole =
    one.version === 1 &&
    [one.members, one.successors, one.claims].every(
      (list) => Array.isArray(list) && list.every(isText),
    ) &&
    [one.lineage, one.by, one.signature].every(isText) &&
    typeof one.isPostQuantum === 'boolean' &&
    Array.isArray(one.inherited) &&
    one.inherited.every(isRow)
  const signature = isWhole ? base64urlDecode(one.signature) : undefined
  if (signature === undefined || !one.members.includes(one.by)) return false
  // A list that only joins to the name of a register would have another quorum.
  if (one.members.some((member) => !parseAgentId(member).ok)) return false
  return checksOf(one).verify(one.by, signedBytes(one), signature)
}

function signedBytes(one: Unsigned): Uint8Array {
  const rows = one.inherited.map(({ key, value, author }) => [key, value, author])
  const content = JSON.stringify([nameOf(one), rows, one.successors, one.claims, one.by])
  return utf8Encode(`myelin/claims/1/handover ${hexEncode(sha256(utf8Encode(content)))}`)
}

const nameOf = (one: Unsigned) => registerName(one.members, one.isPostQuantum, one.lineage)
const checksOf = (one: Unsigned) => (one.isPostQuantum ? unpinnedChecks : memberKeys)
