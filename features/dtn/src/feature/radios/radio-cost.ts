// What a route through the radio mesh costs. Hops and rounds are measured. The rest is an estimate
// for Bluetooth LE, whatever the radio is.

import { joinCosts, type RouteCost } from '@myelin/mail'
import type { RadioPeer } from '../../bitchat/bitchat-mesh.ts'

/** Bytes of a message in a frame, after its header and with 30 % parity. */
const bytesPerFrame = 60
/** What signature, bundle and encryption add to a mail. */
const addedBytes = 1600
const frameMs = 35
/** Two advertisements of 2 ms at 10 mA. */
const frameMah = (2 * 2 * 10) / 3_600_000
/** The average pause before a frame is repeated. */
const hopMs = 125
/** A sleeping node does not tell how long it sleeps. */
const sleepMs = 30_000
/** Those in range of a hop, who can see which agents talk. */
const listeners = 4

export function radioCost({ hops, rounds, friend }: RadioPeer, bytes: number): RouteCost {
  const frames = Math.ceil((bytes + addedBytes) / bytesPerFrame)
  const hop = { latencyMs: hopMs, energyMah: frames * frameMah, attempts: 1, exposure: listeners }
  // The hops pass frames on while later ones are still sent, so the time of sending counts once.
  const latencyMs = frames * frameMs + (friend === undefined ? 0 : sleepMs)
  const sending = { latencyMs, energyMah: 0, attempts: rounds, exposure: 0 }
  return joinCosts(sending, ...Array.from({ length: hops }, () => hop))
}
