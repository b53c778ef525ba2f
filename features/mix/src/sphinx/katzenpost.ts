// Sphinx packets (Danezis and Goldberg, 2009) as Katzenpost's mixnet sends them, with X25519 and up to five
// nodes. Packets and reply blocks are the same to the byte. Agents send them by
// sphinx-packets.ts; their default (packet.ts) is post-quantum.
//
// packet = zeros(2) · public key(32) · routes(5 × 82) · mac(32) · payload
// payload = zeros(32) · data, in one layer of AEZ for each node

import { concatBytes, err, ok, type Random, type Result } from '@myelin/base'
import { equalConstantTime, hmac, refuseInFipsMode, X25519KeyPair } from '@myelin/crypto'
import { sha512_256 } from '@noble/hashes/sha2.js'
import { openAez, sealAez } from './aez.ts'
import { decodeHopCommands, encodeHopCommand, type HopCommand, macBytes } from './hop-commands.ts'
import { blinded, type NodeKeys, nodeKeys, streamed } from './katzenpost-keys.ts'
import { xored } from './xored.ts'

const nodesMax = 5
const prefixBytes = 2
const curveBytes = 32
const slotBytes = 82
const routesBytes = nodesMax * slotBytes
const macOffset = prefixBytes + curveBytes + routesBytes
export const sphinxHeaderBytes: number = macOffset + macBytes
/** Zeros before the data, by which the last node sees that it is whole. */
export const proofBytes = 32

export interface SphinxNode {
  readonly id: Uint8Array
  readonly publicKey: Uint8Array
  /** What the node is to do, apart from passing the packet on. */
  readonly commands: readonly HopCommand[]
}

export type SphinxFault =
  | 'sphinx_length'
  | 'sphinx_key'
  | 'sphinx_mac'
  | 'sphinx_commands'
  | 'sphinx_payload'

export interface OpenedSphinx {
  /** Recognises a packet that comes again. */
  readonly tag: Uint8Array
  readonly commands: readonly HopCommand[]
  /** For the next node, if there is one. */
  readonly packet?: Uint8Array
  /** At the last node; sealed for the owner of the reply block, if it came by one. */
  readonly data?: Uint8Array
}

/** The header of a packet, and the keys of all nodes on its way. */
export interface SphinxHeader {
  readonly header: Uint8Array
  readonly keys: readonly NodeKeys[]
  /** By which the last node recognises the packet. */
  readonly tag: Uint8Array
}

/** All packets of a mixnet have data of one length. Returns undefined if a key is not acceptable. */
export function createSphinxPacket(
  data: Uint8Array,
  path: readonly SphinxNode[],
  random: Random,
): Uint8Array | undefined {
  const made = createSphinxHeader(path, random)
  if (made === undefined) return undefined
  let payload = concatBytes(new Uint8Array(proofBytes), data)
  for (const { payload: key, nonce } of made.keys.toReversed())
    payload = sealAez(key, nonce, payload)
  return concatBytes(made.header, payload)
}

/** `key` is that of the node. Check `tag` against earlier ones before you act on the rest. */
export function openSphinxPacket(
  packet: Uint8Array,
  key: Pick<X25519KeyPair, 'agree'>,
): Result<OpenedSphinx, SphinxFault> {
  refuseInFipsMode('Sphinx')
  const isLong = packet.length >= sphinxHeaderBytes + proofBytes
  if (!isLong || packet[0] !== 0 || packet[1] !== 0) return err('sphinx_length')
  const publicKey = packet.subarray(prefixBytes, prefixBytes + curveBytes)
  const secret = key.agree(publicKey)
  if (secret === undefined) return err('sphinx_key')
  const keys = nodeKeys(secret)
  const mac = packet.subarray(macOffset, sphinxHeaderBytes)
  if (!equalConstantTime(mac, hmac('sha256', keys.mac, packet.subarray(0, macOffset))))
    return err('sphinx_mac')
  const routes = packet.subarray(prefixBytes + curveBytes, macOffset)
  const opened = streamed(keys, concatBytes(routes, new Uint8Array(slotBytes)))
  const commands = decodeHopCommands(opened.subarray(0, slotBytes))
  if (commands === undefined) return err('sphinx_commands')
  const payload = openAez(keys.payload, keys.nonce, packet.subarray(sphinxHeaderBytes))
  const tag = sha512_256(publicKey)
  const next = commands.find(({ kind }) => kind === 'next')
  if (next?.kind === 'next') {
    const nextKey = blinded(publicKey, keys)
    if (nextKey === undefined) return err('sphinx_key')
    const onward = [new Uint8Array(prefixBytes), nextKey, opened.subarray(slotBytes), next.mac]
    return ok({ tag, commands, packet: concatBytes(...onward, payload) })
  }
  if (commands.some(({ kind }) => kind === 'reply')) return ok({ tag, commands, data: payload })
  const data = dataOf(payload)
  return data === undefined ? err('sphinx_payload') : ok({ tag, commands, data })
}

/** Returns undefined if the payload was changed on its way. */
export function dataOf(payload: Uint8Array): Uint8Array | undefined {
  const isWhole = equalConstantTime(payload.subarray(0, proofBytes), new Uint8Array(proofBytes))
  return isWhole ? payload.subarray(proofBytes) : undefined
}

export function createSphinxHeader(
  path: readonly SphinxNode[],
  random: Random,
): SphinxHeader | undefined {
  const shared = shareKeys(path, random)
  if (shared === undefined || path.length === 0 || path.length > nodesMax) return undefined
  const streams = shared.map(({ keys }) => streamed(keys, new Uint8Array(routesBytes + slotBytes)))
  const fillers = fillersOf(streams)
  const unused = random.fill(new Uint8Array((nodesMax - path.length) * slotBytes))
  let [routes, mac]: Uint8Array[] = [unused, new Uint8Array(0)]
  for (const [i, { keys, publicKey }] of [...shared.entries()].reverse()) {
    const next = path[i + 1]
    const onward = next && ({ kind: 'next', node: next.id, mac: mac as Uint8Array } as const)
    const slot = slotOf([...(path[i] as SphinxNode).commands, ...(onward ? [onward] : [])])
    routes = xored(concatBytes(slot, routes as Uint8Array), streams[i] as Uint8Array)
    const filler = fillers[i] as Uint8Array
    mac = hmac('sha256', keys.mac, new Uint8Array(prefixBytes), publicKey, routes, filler)
  }
  const first = (shared[0] as SharedKeys).publicKey
  const header = [new Uint8Array(prefixBytes), first, routes as Uint8Array, mac as Uint8Array]
  const tag = sha512_256((shared.at(-1) as SharedKeys).publicKey)
  return { header: concatBytes(...header), keys: shared.map(({ keys }) => keys), tag }
}

interface SharedKeys {
  readonly keys: NodeKeys
  /** The key in the packet when it reaches the node. */
  readonly publicKey: Uint8Array
}

function shareKeys(path: readonly SphinxNode[], random: Random): SharedKeys[] | undefined {
  using sender = X25519KeyPair.generate(random)
  const shared: SharedKeys[] = []
  let { publicKey } = sender
  for (const node of path) {
    let secret = sender.agree(node.publicKey)
    for (const { keys } of shared) secret = secret && blinded(secret, keys)
    if (secret === undefined) return undefined
    const keys = nodeKeys(secret)
    shared.push({ keys, publicKey })
    publicKey = blinded(publicKey, keys) as Uint8Array
  }
  return shared
}

/** What nodes have appended to the routes when the packet reaches each node, as it looks by then. */
function fillersOf(streams: readonly Uint8Array[]): readonly Uint8Array[] {
  const fillers: Uint8Array[] = [new Uint8Array(0)]
  for (const stream of streams) {
    const before = concatBytes(fillers.at(-1) as Uint8Array, new Uint8Array(slotBytes))
    fillers.push(xored(before, stream.subarray(stream.length - before.length)))
  }
  return fillers
}

function slotOf(commands: readonly HopCommand[]): Uint8Array {
  const slot = new Uint8Array(slotBytes)
  slot.set(concatBytes(...commands.map(encodeHopCommand)))
  return slot
}
