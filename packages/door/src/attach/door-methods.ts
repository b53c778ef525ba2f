// Calls of the door's methods, with MessagePack in both directions.

import { AsyncQueue, hasReason } from '@myelin/base'
import type { DoorMethods, MethodTypes } from '@myelin/feature'
import { pack, unpack } from '@myelin/feature/calls'
import { type DoorFrame, op, packedFlag } from '../protocol/door-frame.ts'
import { doorCreditBytes } from '../protocol/limits.ts'
import { type DoorLink, tooOld } from './door-link.ts'

/** For a program, whose agent may be older than it. */
export function methodsAt<Methods extends MethodTypes<Methods>>(
  link: DoorLink,
): DoorMethods<Methods> {
  const { call, follow } = linkMethods<Methods>(link)
  return {
    call: (method, params, signal) => call(method, params, signal).catch(explain),
    follow: (method, params, signal) => follow(method, params, signal).catch(explain),
  }
}

export function linkMethods<Methods extends MethodTypes<Methods>>(
  link: DoorLink,
): DoorMethods<Methods> {
  const frameOf = (code: number, type: string, params: object) => ({
    op: code,
    flags: packedFlag,
    type,
    payload: pack(params),
  })
  return {
    call: async (method, params, signal) =>
      resultOf(await link.ask(frameOf(op.call, method, params), { signal })),
    follow: async (method, params, signal) => {
      const { frames, take, endWith } = frameQueue(link)
      const opening = link.open(frameOf(op.follow, method, params), { signal, take })
      endWith((await opening).ended)
      return (async function* () {
        for await (const frame of frames) yield resultOf(frame)
      })()
    },
  }
}

/** Frames for a reader. The agent gets credit as they are read, which limits their number. */
export function frameQueue(link: DoorLink) {
  const frames = new AsyncQueue<DoorFrame>(doorCreditBytes, (frame) => link.credit(frame))
  const endWith = (end: Promise<unknown>): void =>
    void end.then(
      () => frames.close(),
      (error: unknown) => frames.close(error),
    )
  return { frames, take: (frame: DoorFrame): void => void frames.push(frame), endWith }
}

function resultOf({ payload }: DoorFrame): never {
  return unpack(new Uint8Array(payload)) as never
}

function explain(error: unknown): never {
  if (!hasReason(error, 'unknown_method', 'unknown_parameter')) throw error
  throw tooOld()
}
