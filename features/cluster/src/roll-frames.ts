// How a member asks another one where it stands. Pure.
//
//   question   f3 · committed(u53) · lineage in hex
//   answer     f4 · standing(u8) · flags(u8) · committed(u53) · last term(u53) · last index(u53) · absent ids, with spaces

import { ByteReader, ByteWriter, utf8Decode, utf8Encode } from '@myelin/base'

/** What the one that asks is to the one that answers. */
const standings = ['stranger', 'member', 'removed', 'superseded'] as const

export interface RollQuestion {
  readonly kind: 'question'
  readonly lineage: string
  readonly committed: number
}

/** Only a member is told more than its standing. */
export interface RollAnswer {
  readonly kind: 'answer'
  readonly standing: (typeof standings)[number]
  /** It hears a leader of Raft, other than the one that asks. */
  readonly isLed: boolean
  /** It is about to recover the cluster from its copy. */
  readonly isHeir: boolean
  /** It waits to be added to a cluster that tolerates this. A stranger is told that, too. */
  readonly awaits?: 'crashes' | 'lies' | undefined
  /** It has lost its log, and does not count. */
  readonly isRecovering?: boolean
  /** Its replica has stopped, because its disk has failed. */
  readonly hasFailed?: boolean
  /** It and the one that asks are the only voters. */
  readonly isPair?: boolean
  readonly committed: number
  readonly last: { readonly term: number; readonly index: number }
  /** The members that it does not hear, if it leads. */
  readonly absent: readonly string[]
}

const frameKinds = { question: 0xf3, answer: 0xf4 } as const
const flagBits = {
  isLed: 1,
  isHeir: 2,
  crashes: 4,
  lies: 8,
  isRecovering: 16,
  isPair: 32,
  hasFailed: 64,
} as const
const frameBytesMax = 16_384

export function bareAnswer(standing: RollAnswer['standing']): RollAnswer {
  const nothing = { isLed: false, isHeir: false, committed: 0, last: { term: 0, index: 0 } }
  return { kind: 'answer', standing, ...nothing, absent: [] }
}

export function encodeRoll(roll: RollQuestion | RollAnswer): Uint8Array {
  const writer = new ByteWriter().u8(frameKinds[roll.kind])
  if (roll.kind === 'question')
    return writer.u53(roll.committed).put(utf8Encode(roll.lineage)).finish()
  let flags = roll.awaits === undefined ? 0 : flagBits[roll.awaits]
  for (const name of ['isLed', 'isHeir', 'isRecovering', 'isPair', 'hasFailed'] as const)
    if (roll[name] === true) flags |= flagBits[name]
  writer.u8(standings.indexOf(roll.standing)).u8(flags)
  writer.u53(roll.committed).u53(roll.last.term).u53(roll.last.index)
  return writer.put(utf8Encode(roll.absent.join(' '))).finish()
}

/** Undefined for a malformed frame, and for one of another kind. */
export function decodeRoll(frame: Uint8Array): RollQuestion | RollAnswer | undefined {
  const isQuestion = frame[0] === frameKinds.question
  if ((!isQuestion && frame[0] !== frameKinds.answer) || frame.length > frameBytesMax)
    return undefined
  const reader = new ByteReader(frame.subarray(1))
  if (isQuestion) {
    const committed = reader.u53()
    const lineage = reader.isValid ? utf8Decode(reader.rest()) : undefined
    return lineage === undefined ? undefined : { kind: 'question', committed, lineage }
  }
  const [standing, flags, committed] = [standings[reader.u8()], reader.u8(), reader.u53()]
  const last = { term: reader.u53(), index: reader.u53() }
  const ids = reader.isValid ? utf8Decode(reader.rest()) : undefined
  if (standing === undefined || ids === undefined) return undefined
  const has = (name: keyof typeof flagBits) => (flags & flagBits[name]) !== 0
  const [isLed, isHeir] = [has('isLed'), has('isHeir')]
  const awaits = (['crashes', 'lies'] as const).find(has)
  const rest = {
    awaits,
    isRecovering: has('isRecovering'),
    isPair: has('isPair'),
    hasFailed: has('hasFailed'),
  }
  const absent = ids === '' ? [] : ids.split(' ')
  return { kind: 'answer', standing, isLed, isHeir, ...rest, committed, last, absent }
}
