// Carries over the settings by which the original register has become stricter since the backup.

import type { CertificateRegister } from './certificate-register.ts'
import {
  decodeRetirements,
  loadRetirements,
  retiredSetting,
  saveRetirements,
} from './retired-measurements.ts'

export interface CarriedOver {
  count: number
  /** Differences that the operator must judge before the authority serves, in sentences. */
  readonly doubts: string[]
  /** Other steps for the operator. */
  readonly notes: string[]
}

/** Call this inside `write`. */
export function carryOverSettings(
  register: CertificateRegister,
  later: ReadonlyMap<string, string>,
): CarriedOver {
  const carried: CarriedOver = { count: 0, doubts: [], notes: [] }
  if (later.get('audit') === 'yes') register.set('audit', 'yes')
  carryOverGrants(register, later.get('grants') ?? '', carried)
  carryOverRetirements(register, later.get(retiredSetting), carried)
  return carried
}

/** The sentences do not quote the source, whose URL may hold an API key. */
function carryOverGrants(register: CertificateRegister, later: string, carried: CarriedOver): void {
  const before = register.setting('grants') ?? ''
  if (later === before) return
  const check = 'check the source in "myelin ca show".'
  if (later === '') {
    carried.doubts.push(`The original has ended --grants, but they are in force here; ${check}`)
    return
  }
  register.set('grants', later)
  carried.count += 1
  if (before === '') carried.notes.push(`The original's --grants decide capabilities; ${check}`)
  else carried.doubts.push(`The original's --grants replace those of the backup; ${check}`)
}

/** A successor admits other software, so it stays only if both registers have it. */
function carryOverRetirements(
  register: CertificateRegister,
  text: string | undefined,
  carried: CarriedOver,
): void {
  const [retired, later] = [loadRetirements(register), decodeRetirements(text)]
  for (const measurement of new Set([...retired.keys(), ...later.keys()])) {
    const [before, named] = [retired.get(measurement), later.get(measurement)]
    const kept = before?.filter((one) => named?.includes(one)) ?? []
    if (kept.length !== before?.length) carried.count += 1
    retired.set(measurement, kept)
    if (kept.length === named?.length) continue
    const words = named?.map((one) => `--successor ${one}`).join(' ') ?? '--undo'
    carried.notes.push(
      `The original accepts a measurement that this authority refuses; if that is right, run "myelin ca retire ${measurement} ${words}".`,
    )
  }
  if (retired.size > 0) saveRetirements(register, retired)
}
