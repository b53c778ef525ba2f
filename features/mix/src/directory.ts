// The directory of mixes. Each of a few authorities signs a list of agents, and a mix is an agent that most of them
// name. The authorities need not talk to each other. The mixes are dealt to layers in the order of their keys, so all
// who have the same lists get the same layers, and a path takes one mix of each.
//
// list = authority(32) · made in ms(u64) · count(u16) · agents(32 each) · signature(64)
// The signature is over "myelin 2026 mix list" and all before it.

import {
  ByteReader,
  ByteWriter,
  compareBytes,
  concatBytes,
  err,
  hexEncode,
  ok,
  type Result,
  utf8Encode,
} from '@myelin/base'
import { ed25519SignatureBytes, verifyEd25519 } from '@myelin/crypto'
import type { EnvelopeSigner } from '@myelin/identity'
import { mixListAgeMsMax, mixListedMax, mixPacketAgeMsMax } from './limits.ts'

const label = utf8Encode('myelin 2026 mix list')
const keyBytes = 32

export interface MixList {
  /** Public keys of agents. */
  readonly authority: Uint8Array
  readonly agents: readonly Uint8Array[]
  readonly madeMs: number
  /** The list as it was signed, which others can check again. */
  readonly encoded: Uint8Array
}

export type MixListFault = 'mix_list_malformed' | 'mix_list_forged' | 'mix_list_expired'

export async function signMixList(
  agents: readonly Uint8Array[],
  signer: EnvelopeSigner,
  nowMs: number,
): Promise<Uint8Array> {
  const head = new ByteWriter().put(signer.publicKey).u53(Math.floor(nowMs)).u16(agents.length)
  const body = concatBytes(head.finish(), ...agents)
  return concatBytes(body, await signer.sign(concatBytes(label, body)))
}

/** Checks form, signature and time. The caller checks whose list it is. */
export function openMixList(bytes: Uint8Array, nowMs: number): Result<MixList, MixListFault> {
  const encoded = Uint8Array.from(bytes)
  const reader = new ByteReader(encoded)
  const [authority, madeMs, count] = [reader.take(keyBytes), reader.u53(), reader.u16()]
  if (count > mixListedMax) return err('mix_list_malformed')
  const agents = Array.from({ length: count }, () => reader.take(keyBytes))
  const signature = reader.take(ed25519SignatureBytes)
  if (!reader.isComplete) return err('mix_list_malformed')
  const signed = concatBytes(label, encoded.subarray(0, -ed25519SignatureBytes))
  if (!verifyEd25519(authority, signed, signature)) return err('mix_list_forged')
  const list = { authority, agents, madeMs, encoded }
  return isCurrentMixList(list, nowMs) ? ok(list) : err('mix_list_expired')
}

/** Clocks may differ by as much as for packets. */
export function isCurrentMixList({ madeMs }: MixList, nowMs: number): boolean {
  return madeMs <= nowMs + mixPacketAgeMsMax && nowMs < madeMs + mixListAgeMsMax
}

/** `lists` has at most one of each of `authorities`. An authority without a list names no agent. */
export function mixLayers(
  lists: readonly MixList[],
  { authorities, layers }: { readonly authorities: number; readonly layers: number },
): readonly (readonly Uint8Array[])[] {
  const votes = new Map<string, { readonly key: Uint8Array; readonly by: Set<MixList> }>()
  for (const list of lists)
    for (const key of list.agents) {
      const vote = votes.get(hexEncode(key)) ?? { key, by: new Set() }
      votes.set(hexEncode(key), vote)
      vote.by.add(list)
    }
  const named = [...votes.values()].filter(({ by }) => 2 * by.size > authorities)
  const mixes = named.map(({ key }) => key).sort(compareBytes)
  return Array.from({ length: layers }, (_, layer) => mixes.filter((_, i) => i % layers === layer))
}
