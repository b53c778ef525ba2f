// Replays the event log of a TPM (TCG PC Client Platform Firmware Profile, §10). All numbers have
// their least significant byte first.

import {
  ByteReader,
  concatBytes,
  err,
  hexEncode,
  latin1Decode,
  ok,
  type Result,
} from '@myelin/base'
import { sha256 } from '@myelin/crypto'
import { banksMax, eventLogBytesMax, registersMax } from './limits.ts'

const noAction = 3
const sha256Bank = 0x000b

/** Returns the SHA-256 registers, in hexadecimal, to which the events of a log lead. */
export function replayEventLog(
  log: Uint8Array,
): Result<ReadonlyMap<number, string>, 'evidence_too_large' | 'evidence_event_log'> {
  if (log.length > eventLogBytesMax) return err('evidence_too_large')
  const reader = new ByteReader(log)
  reader.take(28)
  const header = new ByteReader(reader.take(little(reader, 4)))
  const isAgile = latin1Decode(header.take(24)).startsWith('Spec ID Event03\0')
  const sizes = new Map<number, number>()
  const banks = little(header, 4)
  if (!isAgile || banks > banksMax) return err('evidence_event_log')
  for (let i = 0; i < banks; i++) sizes.set(little(header, 2), little(header, 2))
  if (!header.isValid || sizes.get(sha256Bank) !== 32) return err('evidence_event_log')
  const registers = new Map<number, Uint8Array>()
  while (reader.isValid && reader.remaining > 0) {
    const [index, type, count] = [little(reader, 4), little(reader, 4), little(reader, 4)]
    const digests = new Map<number, Uint8Array>()
    for (let i = 0; i < Math.min(count, banks); i++) {
      const bank = little(reader, 2)
      digests.set(bank, reader.take(sizes.get(bank) ?? log.length))
    }
    const [digest, data] = [digests.get(sha256Bank), reader.take(little(reader, 4))]
    if (digest === undefined || digests.size !== count) return err('evidence_event_log')
    if (type !== noAction) {
      if (index >= registersMax) return err('evidence_event_log')
      registers.set(index, sha256(concatBytes(registers.get(index) ?? new Uint8Array(32), digest)))
    } else if (!registers.has(0) && latin1Decode(data.subarray(0, 16)) === 'StartupLocality\0')
      registers.set(0, concatBytes(new Uint8Array(31), data.subarray(16, 17)))
  }
  if (!reader.isComplete) return err('evidence_event_log')
  return ok(new Map([...registers].map(([index, value]) => [index, hexEncode(value)])))
}

function little(reader: ByteReader, bytes: number): number {
  return reader.take(bytes).reduceRight((value, byte) => value * 256 + byte, 0)
}
