// Frames in extended advertisements of Bluetooth LE. Each is the service data of a UUID of our own
// (Core Specification Supplement, Part A §1.11), which needs no registration.

import {
  ByteReader,
  concatBytes,
  emptyBytes,
  equalBytes,
  hexDecode,
  hexEncode,
  RecentMap,
} from '@myelin/base'

const serviceData = 0x21
/** 6d79656c-696e-4b1c-9a47-626974636801, with its lowest byte first. */
const service = (hexDecode('6d79656c696e4b1c9a47626974636801') as Uint8Array).reverse()
const extendedReport = 0x0d
const dataStatus = { complete: 0, more: 1 } as const
/** Advertisers that are told apart, and the size of an advertisement that can be ours. */
const advertisersMax = 256
const advertisementBytesMax = 255

export function encodeAdvertisement(frame: Uint8Array): Uint8Array {
  return concatBytes(Uint8Array.of(1 + service.length + frame.length, serviceData), service, frame)
}

/** Finds frames in the reports of a controller (Bluetooth Core 5.0, Vol 2 Part E §7.7.65.13). */
export class AdvertisementReader {
  readonly #advertisers = new RecentMap<string, { part: Uint8Array; last: Uint8Array }>(
    advertisersMax,
  )

  /** An advertiser sends a frame several times, and it is returned once. */
  read(event: Uint8Array): Uint8Array[] {
    const reader = new ByteReader(event)
    if (reader.u8() !== extendedReport) return []
    const frames: Uint8Array[] = []
    for (let reports = reader.u8(); reports > 0; reports -= 1) {
      const status = (reader.u8() >> 5) & 3
      reader.u8()
      const address = hexEncode(reader.take(7))
      // PHYs, set, power, signal strength, periodic interval and the address that it is directed to.
      reader.take(14)
      const data = reader.take(reader.u8())
      if (!reader.isValid) break
      const from = this.#advertisers.take(address, () => ({ part: emptyBytes, last: emptyBytes }))
      const whole = concatBytes(from.part, data)
      const isPart = status === dataStatus.more && whole.length <= advertisementBytesMax
      from.part = isPart ? whole : emptyBytes
      const frame = status === dataStatus.complete ? frameIn(whole) : undefined
      if (frame === undefined || equalBytes(frame, from.last)) continue
      from.last = frame
      frames.push(frame)
    }
    return frames
  }
}

function frameIn(advertisement: Uint8Array): Uint8Array | undefined {
  const reader = new ByteReader(advertisement)
  const field = new ByteReader(reader.take(reader.u8()))
  const isOurs = field.u8() === serviceData && equalBytes(field.take(service.length), service)
  return isOurs && reader.isValid ? field.rest() : undefined
}
