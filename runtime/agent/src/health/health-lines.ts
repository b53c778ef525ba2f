// The lines of the health report that are the same for an agent that runs and for one that does not.

import { access, constants, statfs } from 'node:fs/promises'
import { resolve } from 'node:path'
import { isNearItsEnd } from '@myelin/admission'
import { describeError, shellWord } from '@myelin/base'
import type { FeatureHealth } from '@myelin/feature'
import { type Certificate, nameText } from '@myelin/identity/x509'

const mib = 1024 ** 2
/** Mail, logs and the audit log stop if less than this is free. */
const freeBytesMin = 64 * mib
const freeBytesAdvised = 1024 * mib

export const replaceFile =
  'put a renewed certificate into certificates.chainFile, then run: myelin config reload'
export const enrolAgain = 'get a new token from its authority, and run: myelin enrol TOKEN'

/** Never rejects. */
export async function diskLine(home: string): Promise<FeatureHealth> {
  const folder = resolve(home)
  try {
    const { bavail, bsize } = await statfs(folder)
    await access(folder, constants.W_OK)
    return diskHealth(bavail * bsize, folder)
  } catch (error) {
    const says = `the home cannot be written: ${describeError(error)}`
    const mend = `check that ${folder} exists, belongs to you, and is not mounted read-only`
    return { about: 'disk', check: 'room', state: 'fault', says, mend }
  }
}

export function diskHealth(freeBytes: number, folder: string): FeatureHealth {
  const says = `${Math.floor(freeBytes / mib).toLocaleString('en-US')} MiB free`
  const line = { about: 'disk', check: 'room', says, figures: { free_bytes: freeBytes } }
  if (freeBytes >= freeBytesAdvised) return { ...line, state: 'ok' }
  const mend = `free some space; to see what uses it, run: du -xh ${shellWord(folder)} | sort -h`
  return { ...line, state: freeBytes < freeBytesMin ? 'fault' : 'warning', mend }
}

/** One line for the whole chain, so that its figure is the time that the agent really has. */
export function certificateLines(
  chain: readonly Certificate[],
  { nowMs, mend }: { readonly nowMs: number; readonly mend: string },
): FeatureHealth[] {
  const byEnd = chain.toSorted((a, b) => a.notAfterMs - b.notAfterMs)
  const [first] = byEnd
  if (first === undefined) return []
  const ending = byEnd.find((one) => isNearItsEnd(one, nowMs))
  const { subject, notAfterMs } = ending ?? first
  const figures = { remaining_seconds: Math.floor((first.notAfterMs - nowMs) / 1000) }
  const line = { about: 'certificate', check: 'expiry', figures }
  const early = chain.find(({ notBeforeMs }) => nowMs < notBeforeMs)
  if (early !== undefined) {
    const says = `${nameText(early.subject)} is valid only in ${spanText(early.notBeforeMs - nowMs)}`
    return [
      {
        ...line,
        state: 'fault',
        says,
        mend: 'compare the clocks of this machine and the authority',
      },
    ]
  }
  const leftMs = notAfterMs - nowMs
  const says = `${nameText(subject)} expires in ${spanText(leftMs)}`
  if (ending === undefined) return [{ ...line, state: 'ok', says }]
  if (leftMs > 0) return [{ ...line, state: 'warning', says, mend }]
  const expired = `${nameText(subject)} expired ${spanText(-leftMs)} ago, so peers that check it refuse this agent`
  return [{ ...line, state: 'fault', says: expired, mend }]
}

/** `code` is that with which the last call has failed. A peer that takes part in a handshake is running. */
export function reachHint(agent: string, code = ''): string {
  const explain = `myelin explain ${agent}`
  if (code.startsWith('SESSION_CERT'))
    return 'that agent runs, but a certificate was refused at the last attempt; to see whose, run here and there: myelin doctor'
  if (code === 'SESSION_NOT_TRUSTED')
    return `that agent runs, but one does not trust the other; use "myelin invite" and "myelin join", or see: ${explain}`
  if (code === 'SESSION_VERSION')
    return 'that agent runs, but the two releases have no protocol in common; upgrade the older one'
  return `start that agent, or see which addresses were tried: ${explain}`
}

export function deadLetterLine(count: number): FeatureHealth {
  const line = { about: 'mail', check: 'dead-letters', figures: { dead_letters: count } }
  if (count === 0) return { ...line, state: 'ok', says: 'no dead letters' }
  const says = `${counted(count, 'dead letter')}: mail that could not be delivered or handled`
  const mend = 'retry or delete each of them; list them with: myelin dead-letters'
  return { ...line, state: 'warning', says, mend }
}

export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

/** Such as `40 s`, `90 min`, `30 h` or `12 days`. */
export function spanText(ms: number): string {
  const units = [
    ['days', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
  ] as const
  const [name, unitMs] = units.find(([, one]) => ms >= 2 * one) ?? ['s', 1000]
  return `${Math.floor(ms / unitMs)} ${name}`
}
