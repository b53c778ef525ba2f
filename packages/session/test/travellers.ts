// Two parties whose session can move, and a network between them that loses what the test says.

import {
  type Admission,
  acceptSession,
  defaultAbilities,
  dialSession,
  type Session,
} from '@myelin/session'
import { VirtualClock } from '@myelin/testkit'
import type { ByteStream } from '@myelin/transport'
import { type Party, party, wire } from './pair.ts'
import { type Outcome, outcomeOf } from './scene.ts'

type Settings = Parameters<typeof party>[0]

/** A connection through a network that passes on so many more bytes, and then swallows the rest. */
export interface Path {
  readonly near: ByteStream
  readonly accepted: Promise<Outcome>
  readonly left: { toBob: number; toAlice: number }
  readonly toBob: Uint8Array[]
}

export async function pathTo(bob: Party): Promise<Path> {
  const [[near, first], [second, far]] = [await wire(), await wire()]
  const left = { toBob: Number.POSITIVE_INFINITY, toAlice: Number.POSITIVE_INFINITY }
  const toBob: Uint8Array[] = []
  const carry = (from: ByteStream, to: ByteStream, direction: keyof Path['left']) =>
    from.attach({
      data: (chunk) => {
        const passed = chunk.subarray(0, Math.min(chunk.length, left[direction]))
        left[direction] -= passed.length
        if (direction === 'toBob') toBob.push(passed.slice())
        if (passed.length > 0) to.write(passed)
      },
      drain: () => {},
      end: () => to.end(),
      closed: () => {},
    })
  carry(first, second, 'toBob')
  carry(second, first, 'toAlice')
  const options = { handlers: bob.handlers, isRoaming: true }
  return { near, left, toBob, accepted: outcomeOf(acceptSession(far, bob.environment, options)) }
}

export async function travellers({ isBobRoaming = true, settings = {} as Settings } = {}) {
  const clock = new VirtualClock()
  const abilities = { ...defaultAbilities, extensions: ['roaming'] } as const
  const state = { isRefusing: false, prepare: (_path: Path) => {} }
  const authorize = async (): Promise<Admission> =>
    state.isRefusing
      ? { isAdmitted: false, code: 'SESSION_NOT_TRUSTED' }
      : { isAdmitted: true, roles: [] }
  const alice = party({ clock, abilities, ...settings })
  const bob = party({ clock, authorize, ...(isBobRoaming && { abilities }), ...settings })
  const paths: Path[] = []
  const redial = async () => {
    const path = await pathTo(bob)
    state.prepare(path)
    paths.push(path)
    return path.near
  }
  const options = { handlers: alice.handlers, redial }
  const near = await dialSession(await redial(), alice.environment, options)
  const path = () => paths.at(-1) as Path
  const far = (await path().accepted) as Session
  await near.ping()
  const leave = () => path().near.destroy(new Error('the address is gone'))
  return { clock, alice, bob, near, far, state, paths, path, leave }
}
